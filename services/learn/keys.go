package learn

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"pestle/internal/failed"
)

// This file finds an effect among the keys of a key-value store.

// shortestLife is the time in seconds for which an effect must stay. A run can skip several hours.
const shortestLife = 12 * 3600

// inKey reports whether a record of a key has the mark. A short one must end the key's name.
func (m mark) inKey(r record) bool {
	if m.isShort() {
		return m.in(r.fields[fieldName]) || r.table != "hash" && m.in(r.fields[fieldValue])
	}
	return m.in(r.fields[fieldKey]) || m.in(r.fields[fieldName]) || m.in(r.fields[fieldValue])
}

// stateInValue matches the state in a value, which may be JSON.
var stateInValue = regexp.MustCompile(`^(\w{1,40})$|"stat(?:us|e)": ?"(\w{1,40})"`)

func stateOf(r record) string {
	if m := stateInValue.FindStringSubmatch(r.fields[fieldValue]); m != nil {
		return strings.ToLower(m[1] + m[2])
	}
	return ""
}

// keyEffect returns the effect that the history of a key, or of a field of a hash, shows.
func (m mark) keyEffect(h history) (e Effect, found bool) {
	if len(h.last()) == 0 {
		return e, false
	}
	r := h.last()[0]
	isNew := len(h.held()) == 0
	hasChanged := !isNew && stateOf(r) != "" && stateOf(r) != stateOf(h.held()[0])
	life, _ := strconv.Atoi(r.fields[fieldTTL])
	expires := life >= 0 && life < shortestLife
	if !isNew && !hasChanged || expires || isInProgress(stateOf(r)) {
		return e, false
	}
	pattern := m.pattern(r.fields[fieldKey])
	e = Effect{What: "an entry of the " + r.table + " " + pattern + " in " + r.store.Service, Service: r.store.Service, rank: rankKey, expires: life >= 0}
	if r.table == "string" {
		e.What = "a key " + pattern + " in " + r.store.Service
	}
	e.Single = r.table != "list" && r.table != "stream" || bookkeeping.MatchString(pattern)
	script := m.listingScript(h) + "return lines"
	if bookkeeping.MatchString(pattern) {
		e.rank = rankBookkeeping
		e.failed = failed.IsJobSet(pattern)
		script = m.listingScript(h) + rememberLines
	}
	e.Command = r.store.command("-n", r.database, "EVAL", script, "0", globEscapes.Replace(pattern))
	return e, true
}

// rememberLines ends a script for a job library's own records. The library removes those after some
// minutes, which would look like a loss.
const rememberLines = "local seen = 'pestle:seen:' .. ARGV[1] for _, line in ipairs(lines) do redis.call('SADD', seen, line) end return redis.call('SMEMBERS', seen)"

var globEscapes = strings.NewReplacer(`\`, `\\`, "?", `\?`, "[", `\[`)

// listingScript returns the start of a script, which sets lines to the finished entries of the keys that
// its argument matches.
func (m mark) listingScript(h history) string {
	r := h.last()[0]
	each := map[string]string{
		"string": "_, value in ipairs({redis.call('GET', key)})",
		"list":   "_, value in ipairs(redis.call('LRANGE', key, 0, -1))",
		"set":    "_, value in ipairs(redis.call('SMEMBERS', key))",
		"zset":   "_, value in ipairs(redis.call('ZRANGE', key, 0, -1))",
		"stream": "_, entry in ipairs(redis.call('XRANGE', key, '-', '+'))",
		"hash":   "_, name in ipairs(redis.call('HKEYS', key))",
	}[r.table]
	value := map[string]string{"stream": "local value = table.concat(entry[2], ' ') ", "hash": "local value = redis.call('HGET', key, name) "}[r.table]
	shown := "value"
	var conditions []string
	switch name := r.fields[fieldName]; {
	case m.in(name):
		shown = "name"
	case !m.isShort() && m.in(r.fields[fieldKey]):
		shown = "key"
		fallthrough
	default:
		if name != "" {
			conditions = append(conditions, "name == "+luaText(name))
		}
	}
	if m.prefix() != "" {
		conditions = append(conditions, fmt.Sprintf("%s:find(%s, 1, true)", shown, luaText(m.prefix())))
	}
	if stateOf(r) != "" && stateOf(r) != strings.ToLower(m.text) {
		states, finished := judgeStates(h, stateOf)
		isListed := fmt.Sprintf(`(%s):find(' ' .. (value:match('"stat%%a+": ?"([%%w_]+)"') or value):lower() .. ' ', 1, true)`, luaText(" "+strings.Join(states, " ")+" "))
		if !finished {
			isListed = "not " + isListed
		}
		conditions = append(conditions, isListed)
	}
	return fmt.Sprintf("local lines = {} for _, key in ipairs(redis.call('KEYS', ARGV[1])) do if redis.call('TYPE', key).ok == '%s' then for %s do %sif %s then lines[#lines + 1] = (%s:gsub('%%c', ' ')) end end end end ",
		r.table, each, value, strings.Join(append(conditions, "true")[:max(1, len(conditions))], " and "), shown)
}

// luaText returns a text as a constant of Lua.
func luaText(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '\\' || c == '\'' {
			fmt.Fprintf(&b, `\%03d`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return "'" + b.String() + "'"
}
