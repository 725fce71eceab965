package services

import "pestle/internal/form"

// This file handles the scenario key application.pending.

const pendingKey = "application.pending"

func pendingKeys() []form.Key {
	return []form.Key{{
		Path: pendingKey, Shape: form.Command, Lo: 1, Hi: form.MaxCommandWords,
		About: "A command that prints the ids of the inputs that still wait in a queue that Pestle cannot see, such as a table of jobs. It must also list those that a worker has claimed or will retry, but no dead letters. " +
			"It runs as application.effects.command does. A listed input without an effect is reported as still queued, and an empty list ends the wait for a repeat.",
	}}
}
