package archive

import (
	"cmp"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/reports/subject"
)

// Setting is something in which two campaigns, A and B, differ.
type Setting struct {
	Name string `json:"name"`
	A    string `json:"a"`
	B    string `json:"b"`
}

// differences returns what two campaigns tested differently with one scenario.
func (a *Archive) differences(ids [2]int64, lines [2]Line, parts [2]Part) ([]Setting, error) {
	var subjects [2]*subject.Subject
	var recipes [2]string
	for i, id := range ids {
		encoded := "null"
		err := a.db.QueryRow("SELECT json, recipe FROM subject JOIN tested USING (campaign, scenario) WHERE campaign = ? AND scenario = ?", id, lines[i].Scenario).Scan(&encoded, &recipes[i])
		if err == nil || errors.Is(err, sql.ErrNoRows) {
			err = json.Unmarshal([]byte(encoded), &subjects[i])
		}
		if err != nil {
			return nil, fmt.Errorf("read what %s tested from the history: %w", parts[i].Dir, err)
		}
	}
	var values [2]map[string]string
	for i := range values {
		values[i] = map[string]string{"tested": parts[i].Subject}
		if subjects[0] != nil && subjects[1] != nil {
			values[i] = describeSubject(*subjects[i], *subjects[1-i])
		}
		addOverrides(values[i], lines[i].Settings)
		if recipes[0] != "" && recipes[1] != "" {
			values[i]["scenario file"] = shortDigest(recipes[i])
		}
	}
	return unequal(values[0], values[1]), nil
}

// describeSubject returns by name the release, the settings, and the programs that differ from those of another subject.
func describeSubject(s, other subject.Subject) map[string]string {
	values := map[string]string{"release": s.Release(), "subject": s.Label}
	for _, setting := range s.Settings {
		name, value, _ := strings.Cut(setting, "=")
		values[name] = strings.TrimPrefix(values[name]+"|"+value, "|")
	}
	for _, c := range s.ChangesSince(other) {
		isPart := c.Name != subject.LabelChange && c.Name != subject.VersionChange
		if isExplained := c.Installed && s.Release() != other.Release(); isPart && !isExplained {
			values[c.Name] = shortDigest(c.Digest)
		}
	}
	return values
}

// addOverrides adds the values of "--set path=value …", unless they are there as settings of the target.
func addOverrides(values map[string]string, flags string) {
	for _, override := range strings.Split(" "+flags, " --set ")[1:] {
		path, value, _ := strings.Cut(override, "=")
		name := strings.TrimPrefix(strings.TrimPrefix(path, "target."), "settings.")
		_, isKnown := values[name]
		if isRelease := path == "target.version" && values["release"] != ""; !isKnown && !isRelease {
			values[path] = value
		}
	}
}

func shortDigest(digest string) string {
	digest = strings.TrimPrefix(digest, "sha256:")
	return digest[:min(len(digest), 12)]
}

// unequal returns the values that differ, sorted by name.
func unequal(a, b map[string]string) []Setting {
	list := []Setting{}
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if a[name] != b[name] {
			list = append(list, Setting{name, cmp.Or(a[name], "not set"), cmp.Or(b[name], "not set")})
		}
	}
	return list
}
