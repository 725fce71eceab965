//det:ring0

package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pestle/services"
)

// producerName returns the name of the n-th producer, counting from 1.
func producerName(n int) string { return "producer-" + strconv.Itoa(n) }

// consumerName returns the name of the n-th consumer of a channel, counting from 1.
func consumerName(channel string, n int) string {
	return "consumer-" + channel + "-" + strconv.Itoa(n)
}

// invalidName returns the scenario key of a topic or group whose name the target does not take,
// and a clause that says why.
func (w Workload) invalidName(t Target) (key, why string) {
	names, punctuation, longest := [][2]string{{"workload.topic", w.Topic}}, "._-", maxName
	kind, _ := t.Describe()
	demands := Plan{Target: t, Workload: w}.Demands()
	if demands.HasService {
		names = append(names, demands.Names...)
		if kind.Punctuation != "" && !t.Existing() {
			punctuation, longest = kind.Punctuation, services.MaxLiteralName
		}
	}
	foreign := func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune(punctuation, r)
	}
	for _, n := range names {
		if n[1] != "" && len(n[1]) <= longest && !strings.ContainsFunc(n[1], foreign) {
			continue
		}
		marks := strings.Split(punctuation, "")
		why = fmt.Sprintf("is %.64q; write 1 to %d letters, digits, '%s' and '%s'", n[1], longest, strings.Join(marks[:len(marks)-1], "', '"), marks[len(marks)-1])
		if demands.HasService && slices.Contains(kind.Names, "subject") {
			why += "; write a subject in application.subject or application.effects.subject"
		}
		return n[0], why
	}
	return "", ""
}
