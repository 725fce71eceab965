package history

// Values of Event.What in the notes about an application under test, which reads the
// workload's messages as its inputs. An effect is what the application leaves behind for one
// input: a row in its store, or a message in another topic. The harness writes all of these
// notes. The comments refer to the fields of Event.
const (
	NoteApplication    = "app"             // an application is under test and promises Text, an Effects… value; Size is the number of keys if it keeps order by key; Topic holds its effects, if a topic does
	NoteAppStarted     = "app-started"     // the instance Target was started; Try counts its starts, from 1
	NoteAppExited      = "app-exited"      // the instance Target exited without a fault that ended it; Text has the log tail
	NoteAppStarved     = "app-starved"     // the instance Target waited for a CPU, and had none, for Defer ns just before this line
	NoteAppLogged      = "app-logged"      // the instance Target wrote the line Text, which names the input ID
	NoteEffect         = "app-effect"      // one more effect of the input ID was found, at Pos of the broker Target if a topic gives it a position; Text is the effect if it names no input
	NoteEffectGone     = "app-effect-gone" // an effect of the input ID was missing from the last listing
	NoteEffectsRead    = "app-read"        // every effect that existed Defer ns ago has been recorded
	NoteEffectsFinal   = "app-final"       // the effects were read for the last time; the brokers held Size messages for the application and its output
	NoteEffectsUnknown = "app-unreadable"  // the effects could not be read at the end of the run; Text says why
)

// What an application promises about the number of effects of one input.
const (
	EffectsAtLeastOnce = "at-least-once"
	EffectsExactlyOnce = "exactly-once"  // one effect, even if a producer's retry stored the input twice
	EffectsOncePerCopy = "once-per-copy" // one effect for each copy of the input that the broker stored
)
