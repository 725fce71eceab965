//det:ring0

package scenarios

import (
	"strconv"
)

// brokerName returns the name of the broker with node ID n, counting from 1.
func brokerName(n int) string { return "broker-" + strconv.Itoa(n) }

// producerName returns the name of the n-th producer, counting from 1.
func producerName(n int) string { return "producer-" + strconv.Itoa(n) }

// consumerName returns the name of the n-th consumer of a channel, counting from 1.
func consumerName(channel string, n int) string {
	return "consumer-" + channel + "-" + strconv.Itoa(n)
}
