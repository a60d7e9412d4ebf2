package scale

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/holdline/holdline/cmd/bench/rig/measure"
)

// Plot draws the failover time of the runs with several switches against their size, as SVG.
func Plot(all []Result) []byte {
	all = slices.DeleteFunc(slices.Clone(all), func(r Result) bool { return r.Kills == 0 || r.Name == OneSwitch })
	slices.SortFunc(all, func(a, b Result) int { return cmp.Compare(a.Agents, b.Agents) })
	const left, right, top, bottom = 60, 540, 40, 260
	step := 25.0 // ms between grid lines
	for slices.ContainsFunc(all, func(r Result) bool { return float64(r.Backlog.P95) > 4.6*step }) {
		step *= 2
	}
	x := func(agents int) float64 { return left + (math.Log10(float64(agents))-2)/3*(right-left) } // 100 to 100,000
	y := func(ms measure.MS) float64 { return bottom - float64(ms)/(5*step)*(bottom-top) }
	var b strings.Builder
	text := func(x, y float64, anchor, colour string, text any) {
		fmt.Fprintf(&b, "<text x=\"%.0f\" y=\"%.0f\" text-anchor=%q fill=%q>%v</text>\n", x, y, anchor, colour, text)
	}
	b.WriteString(`<svg xmlns="http://www.w3.org/2000/svg" width="580" height="310" font-family="sans-serif" font-size="13">` + "\n" + `<rect width="580" height="310" fill="white"/>` + "\n")
	text(left, 22, "start", "black", "From a crash until every switch's backlog is delivered, ms")
	text((left+right)/2, 300, "middle", "black", "agents (logarithmic)")
	for i := range 6 {
		ms := measure.MS(float64(i) * step)
		fmt.Fprintf(&b, "<path d=\"M%d %.0fH%d\" stroke=\"#ddd\"/>\n", left, y(ms), right)
		text(left-8, y(ms)+4, "end", "black", ms)
	}
	for _, r := range all {
		text(x(r.Agents), bottom+18, "middle", "black", r.Agents)
	}
	line := func(name, colour string, labelAt float64, of func(Result) measure.MS) {
		points := ""
		for i, r := range all {
			px, py := x(r.Agents), y(of(r))
			points += fmt.Sprintf("%.0f,%.0f ", px, py)
			fmt.Fprintf(&b, "<circle cx=\"%.0f\" cy=\"%.0f\" r=\"4\" fill=%q/>\n", px, py, colour)
			if text(px, py+labelAt, "middle", colour, math.Round(float64(of(r)))); i == len(all)-1 {
				text(px+12, py+4, "start", colour, name)
			}
		}
		fmt.Fprintf(&b, "<polyline points=%q fill=\"none\" stroke=%q stroke-width=\"2\"/>\n", points, colour)
	}
	line("p95", "#b35900", -9, func(r Result) measure.MS { return r.Backlog.P95 })
	line("p50", "#1f5fa8", 18, func(r Result) measure.MS { return r.Backlog.P50 })
	return []byte(b.String() + "</svg>\n")
}
