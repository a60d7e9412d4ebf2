package drill

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"strings"
	"testing"
)

// statusShows waits until linkctl status succeeds with all the texts.
func (s *stage) statusShows(texts ...string) (out string) {
	s.t.Helper()
	s.until("status shows "+strings.Join(texts, ", "), func(context.Context) bool {
		var err error
		out, err = s.tryCtl(s.withEndpoints([]string{"status"})...)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				return false
			}
		}
		return err == nil
	})
	return out
}

// servez is the status code of a node's health check for proxies.
func (s *stage) servez(n *Process) int {
	s.t.Helper()
	response, err := s.Cluster.HTTP.Get("http://" + n.HTTP + "/servez")
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	return response.StatusCode
}

func TestEdgeLifeCycle(t *testing.T) {
	onVirtualTime(t, SceneOptions{Rate: 5, Seed: 47, Edge: true, Serve: "any"}, func(t *testing.T, s *stage) {
		edge, client := s.Cluster.Edge, s.EdgeTServer()
		s.statusShows("edges ok")
		for range 2 {
			leader := s.leader()
			leader.Kill()
			if code := s.servez(edge); code != http.StatusOK {
				t.Errorf("/servez responds with %d during a failover", code)
			}
			s.restart(leader)
			s.statusShows("edges ok")
		}
		s.judge("two failovers")
		if n, r := client.Connections(), client.Report(); n != 1 || r.Repeats != 0 || r.Events == 0 {
			t.Errorf("the edge's T-Server used %d connections, and reports %+v", n, r)
		}
		if links := s.ctl("links"); strings.Contains(links, edge.ID) {
			t.Errorf("the edge has links:\n%s", links)
		}

		edge.Kill()
		s.statusShows("edges degraded", "linkctl members remove e1")
		s.restart(edge)
		s.statusShows("edges ok")
		s.judge("the edge restarted")

		s.ctl("members", "remove", edge.ID)
		s.until("the removed edge stops serving", func(context.Context) bool {
			st := s.status(edge)
			return st.Switches[0].Status == "disabled" && s.servez(edge) == http.StatusServiceUnavailable
		})
		if out := s.statusShows(); strings.Contains(out, "edges") {
			t.Errorf("status reports a removed edge:\n%s", out)
		}

		edge.Kill()
		file, err := os.ReadFile(edge.Config)
		if err == nil {
			err = os.WriteFile(edge.Config, bytes.Replace(file, []byte(`"edge"`), []byte(`"voter"`), 1), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		s.linkd("rejoin", "--config", edge.Config)
		s.restart(edge)
		s.until("the node is a spare with links", func(context.Context) bool { return strings.Contains(s.ctl("links"), edge.ID) })
	})
}
