//det:ring0

package scenarios

import (
	"strconv"
)

// producerName returns the name of the n-th producer, counting from 1.
func producerName(n int) string { return "producer-" + strconv.Itoa(n) }

// consumerName returns the name of the n-th consumer of a channel, counting from 1.
func consumerName(channel string, n int) string {
	return "consumer-" + channel + "-" + strconv.Itoa(n)
}
