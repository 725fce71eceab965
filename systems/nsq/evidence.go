package nsq

import "pestle/systems"

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Serious:  []string{`\.bad\b`, `bad file`, `negative depth`, `positive depth`, `failed to decode message`, `invalid message read size`, `messages? (lost|dropped)`},
		Expected: []string{`LOOKUPD\(`, `messagePump error`, `failed to send response`, `failed to read (command|protocol version)`, `E_(FIN|REQ|TOUCH)_FAILED`, `client\(.*\) - .*(exiting|EOF)`},
	}
}
