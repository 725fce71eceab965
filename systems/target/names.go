//det:ring0

package target

// Names holds the literal names with which an application reaches one topic. An empty field
// stands for Pestle's usual choice. Kind.Names lists the fields that a system uses.
type Names struct {
	Topic   string `json:"topic"`
	Channel string `json:"channel"` // The channel that Group or Queue names.

	Group        string `json:"group,omitempty"`
	Queue        string `json:"queue,omitempty"`
	QueueType    string `json:"queue_type,omitempty"`
	ExchangeType string `json:"exchange_type,omitempty"`
	RoutingKey   string `json:"routing_key,omitempty"`
	ContentType  string `json:"content_type,omitempty"`
	Subject      string `json:"subject,omitempty"`
	Field        string `json:"field,omitempty"` // The field of an entry that holds the body, or EveryField.
}

// EveryField makes each member of a JSON body a field of its own.
const EveryField = "*"

// NamesOf returns the literal names of a topic, or the zero value if it has none.
func (t Target) NamesOf(topic string) Names {
	for _, n := range t.Names {
		if n.Topic == topic {
			return n
		}
	}
	return Names{}
}
