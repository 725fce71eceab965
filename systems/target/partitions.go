//det:ring0

package target

import (
	"slices"
	"strconv"
	"strings"
)

// partitions is the name of the setting that counts the partitions of the workload's topic.
const partitions = "partitions"

// WithPartitions returns the target with that many partitions. It changes nothing in a system without
// partitions, or if the brokers' owner or target.flags decide their number.
func (t Target) WithPartitions(count int) Target {
	k, _ := Find(t.Kind) // an unknown kind has no partitions
	isFlagged := slices.ContainsFunc(t.Flags, func(flag string) bool {
		return strings.HasPrefix(strings.TrimPrefix(flag, "--override="), k.partitionFlag+"=")
	})
	if k.partitionFlag == "" || isFlagged || t.ConfiguredByOwner() {
		return t
	}
	return t.with(partitions, strconv.Itoa(count))
}

// Partitions returns the number of partitions that the target's settings ask for, which is at least 1.
func (t Target) Partitions() int {
	count, _ := strconv.Atoi(t.Settings[partitions]) // 0 without the setting
	return max(1, count)
}
