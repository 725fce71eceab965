package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Obligations says how much of a property was checked, and how much was excused. An
// obligation is one thing that the target had to do, such as to deliver one message in order.
// The maps are keyed by Excuse.Code.
type Obligations struct {
	Checked  int64            `json:"checked"`            // obligations that were met or violated
	Excused  map[string]int64 `json:"excused,omitempty"`  // by cause, the obligations that were not met, or could not be checked, and had an excuse
	Extended map[string]int64 `json:"extended,omitempty"` // by cause, the deadlines that were met only because an excuse extended them
}

// TotalExcused returns the number of excused obligations over all causes.
func (o Obligations) TotalExcused() (n int64) {
	//det:orderfree the numbers are summed
	for _, each := range o.Excused {
		n += each
	}
	return n
}

// String describes the obligations, such as "12 checked, 3 excused (process-killed 2,
// backlog 1)". The most frequent cause comes first.
func (o Obligations) String() string {
	text := grouped(o.Checked) + " checked"
	if len(o.Excused) > 0 {
		text += fmt.Sprintf(", %s excused (%s)", grouped(o.TotalExcused()), listCauses(o.Excused))
	}
	if len(o.Extended) > 0 {
		text += ", deadlines extended (" + listCauses(o.Extended) + ")"
	}
	return text
}

func listCauses(numbers map[string]int64) string {
	codes := slices.Sorted(maps.Keys(numbers))
	slices.SortStableFunc(codes, func(a, b string) int { return cmp.Compare(numbers[b], numbers[a]) })
	for i, code := range codes {
		codes[i] = code + " " + grouped(numbers[code])
	}
	return strings.Join(codes, ", ")
}

// Bounds holds the limits that a property applied, by code. A value is in bytes if its code
// ends with "-bytes", a number if it ends with "-entries", and otherwise in nanoseconds.
type Bounds map[string]int64

// Codes of the bounds. A code never changes once it is released.
const (
	boundRecovery         = "recovery"
	boundSlowStart        = "slow-start-allowance"
	boundLoading          = "backlog-allowance"
	boundLongestExtension = "longest-extension"
	boundMessageTimeout   = "message-timeout"
	boundNoticeLag        = "notice-lag"
	boundSettleTime       = "settle-time"
	boundLateness         = "lateness"
	boundDrain            = "drain"
	boundCall             = "call"
	boundJoin             = "join"
	boundExited           = "exited"
	boundSilent           = "silent"
	boundMemory           = "memory-growth-bytes"
	boundEntries          = "table-entries"
	boundStorage          = "excess-storage-bytes"
)

// String describes the bounds, such as "recovery 5 s, slow-start-allowance 1.2 s".
func (b Bounds) String() string {
	codes := slices.Sorted(maps.Keys(b))
	if i := slices.Index(codes, boundRecovery); i > 0 { // the others add to it
		codes = slices.Insert(slices.Delete(codes, i, i+1), 0, boundRecovery)
	}
	for i, code := range codes {
		switch name, inBytes := strings.CutSuffix(code, "-bytes"); {
		case inBytes:
			codes[i] = name + " " + byteSize(b[code])
		case strings.HasSuffix(code, "-entries"):
			codes[i] = fmt.Sprintf("%s %d", code, b[code])
		default:
			codes[i] = code + " " + duration(b[code])
		}
	}
	return strings.Join(codes, ", ")
}

// tally counts obligations by the index of their cause.
type tally [excuseCauses]int64

func (t *tally) total() (n int64) {
	for _, each := range t {
		n += each
	}
	return n
}

// byCode returns the counts that are not zero, or nil if all are.
func (t *tally) byCode() map[string]int64 {
	if t.total() == 0 {
		return nil
	}
	numbers := map[string]int64{}
	for i, x := range Excuses() {
		if t[i] > 0 {
			numbers[x.Code] = t[i]
		}
	}
	return numbers
}

// excuse counts one excused obligation, unless the set of causes is empty. It reports whether
// it did.
func (f *findings) excuse(by excuseCause) bool {
	if by != 0 {
		f.excused[by.first()]++
	}
	return by != 0
}

// addUnless adds a violation unless one of the causes excuses it.
func (f *findings) addUnless(by excuseCause, v Violation) {
	if !f.excuse(by) {
		f.add(v)
	}
}

// extend counts a deadline that was met only with an extension of the given length.
func (f *findings) extend(by excuseCause, length int64) {
	if by != 0 {
		f.extended[by.first()]++
		f.longestExtension = max(f.longestExtension, length)
	}
}

// obligations returns the obligations of a raw result.
func (j *rawResult) obligations() *Obligations {
	return &Obligations{Checked: max(j.checked, j.findings.total), Excused: j.findings.excused.byCode(), Extended: j.findings.extended.byCode()}
}

// boundsInForce returns the bounds of a raw result that are not zero, or nil if there is none.
func (j *rawResult) boundsInForce() Bounds {
	bounds := Bounds{boundLongestExtension: j.findings.longestExtension}
	maps.Copy(bounds, j.bounds)
	//det:orderfree each entry is kept or deleted on its own
	maps.DeleteFunc(bounds, func(_ string, value int64) bool { return value <= 0 })
	if len(bounds) == 0 {
		return nil
	}
	return bounds
}
