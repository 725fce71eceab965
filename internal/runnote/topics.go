package runnote

// This file has the notes about the side topics of package sidetopic. Their writer adds the topic.

// TopicDeclared declares a side topic.
type TopicDeclared struct {
	Traits   string // its settings and operations, separated by spaces
	Replicas int
}

func (n TopicDeclared) write() fields {
	return fields{What: "topic-declared", Text: n.Traits, Size: n.Replicas}
}

func (TopicDeclared) read(f fields) TopicDeclared {
	return TopicDeclared{Traits: f.Text, Replicas: f.Size}
}

// TopicRule says that a rule applies to a side topic.
type TopicRule struct {
	Rule   string
	Number int // the rule's number, or 0
}

func (n TopicRule) write() fields {
	return fields{What: "topic-rule", Text: n.Rule, Size: n.Number}
}

func (TopicRule) read(f fields) TopicRule {
	return TopicRule{Rule: f.Text, Number: f.Size}
}

// TopicRequest says that a request is about to be made.
type TopicRequest struct {
	Name     string
	Lane     string
	Message  string // the message of a removal
	Replicas int    // the number of replicas afterwards
}

func (n TopicRequest) write() fields {
	return fields{What: "topic-request", Text: n.Name, Channel: n.Lane, ID: n.Message, Size: n.Replicas}
}

func (TopicRequest) read(f fields) TopicRequest {
	return TopicRequest{Name: f.Text, Lane: f.Channel, Message: f.ID, Replicas: f.Size}
}

// TopicWait says how a wait after the faults has ended.
type TopicWait struct {
	What   string // sidetopic.NoteBehind, NoteDrained or NoteStuck
	Lane   string
	InVain int64  // the time for which the harness waited in vain; 0 if a lane has no backlog
	Detail string // the subject of the wait, a colon, and the latest error
}

func (n TopicWait) write() fields {
	return fields{What: n.What, Channel: n.Lane, Defer: n.InVain, Text: n.Detail}
}

func (TopicWait) read(f fields) TopicWait {
	return TopicWait{What: f.What, Lane: f.Channel, InVain: f.Defer, Detail: f.Text}
}
