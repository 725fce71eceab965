package secret

import (
	"bufio"
	"errors"
	"io"
	"maps"
	"slices"
)

// This file learns secrets from a log that was written without hiding.

// mostPerMark is the number of values beyond which a name, such as lock_token, is taken to mark data.
const mostPerMark = 8

// SearchLog learns the distinctive values that a log marks as secret, as in password=X.
func (f *Finder) SearchLog(log io.Reader) error {
	byMark := map[string][]Known{}
	record := func(k Known) {
		if list := byMark[k.Before]; len(list) <= mostPerMark && IsDistinctive(k.Value) && !slices.Contains(list, k) {
			byMark[k.Before] = append(list, k)
		}
	}
	lines := bufio.NewReader(log)
	var err error
	for err == nil {
		var line string
		if line, err = lines.ReadString('\n'); !mentionsWord(line) {
			continue
		}
		hideMarked(line, record)
		for _, match := range urlPassword.FindAllStringSubmatch(line, -1) {
			record(Known{Before: match[1], Value: match[2]})
		}
	}
	for _, mark := range slices.Sorted(maps.Keys(byMark)) {
		if len(byMark[mark]) <= mostPerMark {
			f.Add(byMark[mark]...)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}
