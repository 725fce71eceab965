package nsq

// OfferWatch lets the client ask to watch, which the caller must implement. The tag is not 0, and
// tells the client which of its connections lead to the same cluster.
func (s *Session) OfferWatch(clusterTag uint32) { s.clusterTag = clusterTag }

// agreeOnWatch decides whether the client's SUB only watches.
func (s *Session) agreeOnWatch(id *Identity, asked identifyRequest) *refusal {
	switch {
	case !asked.Watch || s.clusterTag == 0:
	case !asked.FeatureNegotiation || asked.SampleRate != 0 || asked.MaxInFlightBytes != 0:
		return refuse(CodeBadBody, "IDENTIFY watch needs feature_negotiation, and excludes sample_rate and max_in_flight_bytes")
	default:
		id.Watch, id.clusterTag = true, s.clusterTag
	}
	return nil
}
