package checker

import "pestle/history"

// note passes a note to the handler of each subject. A handler ignores the notes about other
// subjects, so a purely informational note has no effect.
func (c *Checker) note(e *history.Event) error {
	subjects := [...]func(*Checker, *history.Event) error{
		(*Checker).processNote,
		(*Checker).brokerNote,
		(*Checker).producerNote,
		(*Checker).consumerNote,
		(*Checker).deliveryNote,
		(*Checker).topicNote,
		(*Checker).drainNote,
		(*Checker).agreementNote,
		(*Checker).valueNote,
		(*Checker).fileTrialNote,
	}
	for _, handle := range subjects {
		if err := handle(c, e); err != nil {
			return err
		}
	}
	return nil
}
