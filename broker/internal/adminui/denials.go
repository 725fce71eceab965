package adminui

import (
	"pestle/broker/internal/access"
)

// denials say why the visitor may not make a kind of change, or are empty. They only disable buttons.
// The brokers decide about each request.
type denials struct {
	Cluster  string `json:"cluster,omitempty"`   // changing nodes and tokens
	AnyTopic string `json:"any_topic,omitempty"` // changing at least one topic

	// These are about view.Topic.
	Topic      string `json:"topic,omitempty"`
	AnyChannel string `json:"any_channel,omitempty"`
	Publish    string `json:"publish,omitempty"`
}

// rights is what is known of the visitor's permissions.
type rights struct {
	who      *access.Identity // nil if the visitor may do everything, or if only the brokers can tell
	readOnly bool
}

// rightsIn returns the visitor's rights. Each cluster has an access list of its own, and who is from one.
func (v *visit) rightsIn(f *fleet, who identity) rights {
	if len(f.clusters) != 1 {
		return rights{readOnly: v.readOnly()}
	}
	return rights{who.parseGrants(), v.readOnly()}
}

// parseGrants returns nil if the visitor may do everything, or if only the broker can tell.
func (who identity) parseGrants() *access.Identity {
	if !who.Protected || who.Kind == string(access.FromHook) { // GET /whoami does not list what the hook allows
		return nil
	}
	parsed := &access.Identity{}
	for _, text := range who.Allow {
		grant, err := access.ParseGrant(text)
		if err != nil {
			return nil // the broker is of a later release
		}
		parsed.Grants = append(parsed.Grants, grant)
	}
	return parsed
}

// explain returns the reason why a change that needs a grant is not possible, or "".
func (r rights) explain(granted bool, grant string) string {
	switch {
	case r.readOnly:
		return "You are not one of the admin users."
	case !granted:
		return "This needs a token with the grant " + grant + "."
	}
	return ""
}

// deny fills in the denials of a view and of its topic's channels.
func (out *view) deny(r rights) {
	out.Denials.Cluster = r.explain(r.who.MayAdminister(""), "admin:*")
	out.Denials.AnyTopic = r.explain(r.who.MayAny(access.Admin), "admin")
	t := out.Topic
	if t == nil {
		return
	}
	out.Denials.Topic = r.explain(r.who.MayAdminister(t.Name), "admin:"+t.Name)
	out.Denials.AnyChannel = r.explain(r.who.Sees(access.Admin, t.Name), "admin:"+t.Name)
	out.Denials.Publish = r.explain(r.who.MayPublish(t.Name), "publish:"+t.Name)
	for _, ch := range t.Channels {
		ch.Denial = r.explain(r.who.May(access.Admin, t.Name, ch.Name), "admin:"+t.Name+"/"+ch.Name)
	}
}
