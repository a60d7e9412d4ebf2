package demo

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
)

var firstNames = strings.Fields(`
	Ada Ben Chloé Deniz Emil Fatou Goran Hana Ines Jonas Kofi Lena Marek Nadia Omar Pia Quinn Rosa Sami Tove
	Uma Viktor Wanda Yusuf Amir Bianca Carlos Dara Elif Felix Greta Hugo Ivan Jade Kira Luis Mei Noor Oscar Priya
	Rafael Sofia Tariq Ulla Vera Wei Ximena Yara Zoë Anton Bruno Clara Diego Esra Farid Gita Henrik Imani Jun Karim
	Lucia Mateo Nils Olga Pavel Rania Sven Thea Umar Vida Willem Yuki Zain Aiko Bilal Celia Dmitri Eva Finn Gwen`)

// agentName names the agent at the nth station. An initial tells namesakes apart.
func agentName(n int) string {
	name := firstNames[n%len(firstNames)]
	if round := n / len(firstNames); round > 0 {
		name += fmt.Sprintf(" %c.", 'A'+round%26)
	}
	return name
}

// nameAgents gives the agents' stations the display names that the demo's page and the wallboard show.
func (d *Demo) nameAgents(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	leader, err := d.scene.Cluster.Leader(ctx)
	if err != nil {
		return err
	}
	request := &apipb.PutDevicesRequest{Switch: "pbx"}
	for n, dn := range d.scene.Devices {
		if dn != strconv.Itoa(1000+n) || dn == you { // the agents' stations come first
			break
		}
		request.Devices = append(request.Devices, &apipb.DeviceInfo{Id: dn, DisplayName: agentName(n)})
	}
	if _, err := d.scene.Cluster.Operators()[leader.ID].PutDevices(ctx, connect.NewRequest(request)); err != nil {
		return fmt.Errorf("name the agents: %w", err)
	}
	return nil
}
