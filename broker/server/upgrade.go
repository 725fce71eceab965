package server

import (
	"net/http"
	"net/url"

	"pestle/broker/step"
)

// upgrade handles POST /cluster/upgrade, which starts to raise the cluster's feature level.
// The upgrade is complete when GET /cluster shows the new level.
func (s *httpAPI) upgrade(r *http.Request) (any, error) {
	return s.change(r, func(url.Values) (step.Request, error) { return step.Request{Kind: step.ReqUpgrade}, nil })
}

// describeReleases adds the cluster's feature level and number, and the members' versions and
// client addresses, to a status.
func describeReleases(c *ClusterStatus, st *step.Stats) {
	c.Level, c.Number = int(st.Level), int(st.Number)
	for _, r := range st.Releases {
		for i := range c.Members {
			if m := &c.Members[i]; m.ID == r.Node {
				m.Version, m.SupportedLevel, m.PreparedLevel = r.Version, int(r.Supported), int(r.Prepared)
				m.Tag = r.Tag
				a := r.Advertised
				m.TCPAddress, m.HTTPAddress, m.HTTPSAddress, m.Serving = addressAt(a, a.TCPPort), addressAt(a, a.HTTPPort), addressAt(a, a.HTTPSPort), r.Serving
			}
		}
	}
}
