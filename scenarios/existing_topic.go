//det:ring0

package scenarios

const existingTopicKey = "target.existing_topic"

// checkExistingTopic refuses a workload whose messages Pestle cannot mark as the run's own.
func (s Scenario) checkExistingTopic() error {
	if s.Target.ExistingTopic != "" && (s.program != nil || s.most.demands().HasService) {
		return s.contradiction(existingTopicKey, "needs Pestle's own clients, which tell the run's messages from others; remove it, or remove the application or client program")
	}
	return nil
}
