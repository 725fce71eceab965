//det:ring0

package target

import "pestle/internal/sidetopic"

// TopicMenu returns what the topics of workload.topics can draw with this target. It is empty if
// the system lacks the capability ManyTopics. docs/reference/checks.md explains the values.
func (t Target) TopicMenu() sidetopic.Menu {
	k, _ := Find(t.Kind) // an unknown kind has no menu
	if t.Size() == 1 {
		return k.topics.Alone()
	}
	return k.topics
}

func natsTopics() sidetopic.Menu {
	return sidetopic.Menu{
		Settings: []sidetopic.Setting{
			{Name: "retention", Values: []string{"limits", "limits", "interest", "workqueue"}},
			{Name: sidetopic.ReplicasSetting, Values: []string{"3", "3", "1"}},
			{Name: "limit", Values: []string{"none", "none", "stream", "subject"}},
		},
		Operations: []string{
			sidetopic.RecreateTopic, sidetopic.RecreateConsumer, sidetopic.ChangeFilter, sidetopic.DeleteMessage, sidetopic.Trim,
			sidetopic.Scale, sidetopic.Scale, sidetopic.Reassign, sidetopic.Elect, sidetopic.ElectConsumer,
		},
		Scales: []int{1, 1, 2, 3, 3, 3},
	}
}

func kafkaTopics() sidetopic.Menu {
	return sidetopic.Menu{
		Settings: []sidetopic.Setting{
			{Name: "cleanup", Values: []string{"delete", "compact"}},
			{Name: sidetopic.ReplicasSetting, Values: []string{"3", "3", "2"}},
			{Name: "segments", Values: []string{"default", "short"}},
			{Name: "compression", Values: []string{"producer", "zstd"}},
		},
		Operations: []string{
			sidetopic.RecreateTopic, sidetopic.RecreateConsumer, sidetopic.ResetOffsets, sidetopic.Trim, sidetopic.Scale, sidetopic.Reassign,
		},
		Scales: []int{2, 3},
	}
}
