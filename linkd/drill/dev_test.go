package drill

import (
	"strings"
	"testing"
)

// The drill of linkd dev, with the command's defaults, and in BER with less traffic.
func TestDevDrill(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three real processes")
	}
	for name, o := range map[string]SceneOptions{"XML": {Rate: 20, Agents: 200}, "BER": {BER: true, Rate: 8, Agents: 40}} {
		t.Run(name, func(t *testing.T) {
			o.Linkd, o.Protocol, o.Seed = linkd, CSTA, 1
			var out strings.Builder
			err := Dev(t.Context(), DevOptions{Out: &out, Drill: true, SceneOptions: o})
			if err != nil || !strings.Contains(out.String(), "relay: ") {
				t.Fatalf("%v\n%s", err, &out)
			}
		})
	}
}
