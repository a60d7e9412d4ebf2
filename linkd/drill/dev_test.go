package drill

import (
	"strings"
	"testing"
)

// The drill of linkd dev, with the command's defaults.
func TestDevDrill(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three real processes")
	}
	for name, ber := range map[string]bool{"XML": false, "BER": true} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			err := Dev(t.Context(), DevOptions{Out: &out, Drill: true, SceneOptions: SceneOptions{Linkd: linkd, Protocol: CSTA, BER: ber, Rate: 20, Agents: 200, Seed: 1}})
			if err != nil || !strings.Contains(out.String(), "relay: ") {
				t.Fatalf("%v\n%s", err, &out)
			}
		})
	}
}
