package learn

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"pestle/workload"
)

// This file finds an effect among the rows of a table.

// history holds the records with one mark in one place: first with the workers held, and then after each reading.
type history [][]record

func (h history) held() []record { return h[0] }
func (h history) last() []record { return h[len(h)-1] }

var (
	stateColumn   = regexp.MustCompile(`(?i)status|state|stage|phase`)
	timeColumn    = regexp.MustCompile(`(?i)updated|modified|start|lock|claim|lease|heartbeat|attempt|pick|reserv|visible`)
	messageColumn = regexp.MustCompile(`(?i)payload|message|envelope`)
	word          = regexp.MustCompile(`^[\w. -]{1,40}$`)
	bookkeeping   = regexp.MustCompile(`(?i)outbox|inbox|queue|idempoten|dedup|processed_|(^|[\W_])(logs?|audit|celery|django_q|procrastinate|pgboss|oban|river|solid|good_jobs?|graphile|bull|rq|sidekiq|asynq|arq|dramatiq|unacked|kombu)($|[\W_])`)
)

// markedColumn returns the column that best shows a mark in a row, or "".
func (m mark) markedColumn(r record) string {
	var columns []string
	for name, value := range r.fields {
		if m.in(value) && (!m.isShort() || idName.MatchString(name)) {
			columns = append(columns, name)
		}
	}
	if len(columns) == 0 {
		return ""
	}
	return slices.MinFunc(columns, func(a, b string) int {
		// Among equal numbers, a reference is likelier than the table's own serial.
		return cmp.Or(len(r.fields[a])-len(r.fields[b]), byLength(b, a))
	})
}

// rowEffect returns the effect that the history of a table shows, if it shows a finished one.
func (m mark) rowEffect(h history) (e Effect, found bool) {
	var conditions []string
	var row record
	switch {
	case len(h.last()) > len(h.held()):
		row, conditions, found = newRow(h)
		e.What = "a new row of "
	case len(h.last()) == 1 && len(h.held()) == 1:
		row = h.last()[0]
		var change string
		change, conditions = changeOf(h)
		found = conditions != nil
		e.What = "a change of " + change + " in a row of "
		e.Single = true
	}
	if !found {
		return e, false
	}
	s, column := row.store, m.markedColumn(row)
	if _, hasID := row.fields["id"]; hasID && m.isShort() && m.in(row.fields["id"]) && len(h.held()) > 0 {
		column = "id"
	}
	if filter := m.filter(s, column, row.fields[column]); filter != "" {
		conditions = append([]string{filter}, conditions...)
	}
	if s.Kind == MongoDB {
		e.What = strings.Replace(e.What, " row of ", " document of ", 1)
	}
	e.What += strings.Trim(row.table, "\"`") + " in " + s.Service
	e.Service = s.Service
	e.Command = s.listing(row, column, conditions)
	e.rank = rankRow
	e.copiesMessage = !e.Single && messageColumn.MatchString(column) && strings.HasPrefix(row.fields[column], "{")
	if bookkeeping.MatchString(row.table) {
		e.rank = rankBookkeeping
	}
	return e, true
}

// filter returns the condition that leaves out the rows which no input has caused, or "".
func (m mark) filter(s *Store, column, value string) string {
	switch {
	case m.prefix() == "":
		return ""
	case m.form == workload.IDInteger && value == m.text:
		return s.isLike(column, "121_______")
	}
	return s.isLike(column, "%"+m.prefix()+"%")
}

// newRow returns a row that has appeared, and the conditions that tell it from the other rows of its input.
func newRow(h history) (row record, conditions []string, finished bool) {
	rows := h.last()
	i := slices.IndexFunc(rows, func(r record) bool {
		return !slices.ContainsFunc(h.held(), func(old record) bool { return maps.Equal(old.fields, r.fields) })
	})
	if i < 0 {
		return row, nil, false
	}
	row = rows[i]
	if len(rows) > 1 {
		column := kindColumn(row, slices.Delete(slices.Clone(rows), i, i+1))
		if column == "" {
			return row, nil, len(h.held()) == 0
		}
		return row, []string{row.store.equals(column, row.fields[column])}, !isInProgress(row.fields[column])
	}
	column := stateColumnOf(row)
	if column == "" {
		return row, nil, true
	}
	state := row.fields[column]
	condition := isFinished(h, column)
	if isAttempt(row) && !slices.Contains(refusals, strings.ToLower(state)) { // a failed attempt ends nothing, and its retry can be lost
		condition = row.store.equals(column, state)
	}
	return row, []string{condition}, !isInProgress(state)
}

// stateColumnOf returns the column with a row's state, or "". A word says more than a number, such as an HTTP status.
func stateColumnOf(row record) (found string) {
	for _, column := range slices.Sorted(maps.Keys(row.fields)) {
		value := row.fields[column]
		if !stateColumn.MatchString(column) || !word.MatchString(value) {
			continue
		}
		if strings.ContainsFunc(value, unicode.IsLetter) {
			return column
		}
		found = cmp.Or(found, column)
	}
	return found
}

// attemptName matches a table with a row for each attempt, and the column that numbers those rows.
var attemptName = regexp.MustCompile(`(?i)attempt`)

// isAttempt reports whether a row seems to record one of several attempts.
func isAttempt(row record) bool {
	return attemptName.MatchString(row.table) || slices.ContainsFunc(slices.Collect(maps.Keys(row.fields)), attemptName.MatchString)
}

var kindValue = regexp.MustCompile(`^[A-Za-z][A-Za-z._ -]{1,40}$`)

// kindColumn returns a column whose word no other row has, or "".
func kindColumn(row record, others []record) string {
	for _, column := range slices.Sorted(maps.Keys(row.fields)) {
		value := row.fields[column]
		if kindValue.MatchString(value) && !slices.ContainsFunc(others, func(o record) bool { return o.fields[column] == value }) {
			return column
		}
	}
	return ""
}

// changeOf describes the column that shows best that a row's work is done, and the condition for that.
// The conditions are nil if nothing has changed, or if the work is still in progress.
func changeOf(h history) (change string, conditions []string) {
	before, after := h.held()[0], h.last()[0]
	var column, flag, reworded, filled string
	for _, name := range slices.Sorted(maps.Keys(after.fields)) {
		value := after.fields[name]
		old, had := before.fields[name]
		switch {
		case stateColumn.MatchString(name) && isInProgress(value):
			return name, nil
		case had && old == value, timeColumn.MatchString(name):
		case !had:
			filled = cmp.Or(filled, name)
		case stateColumn.MatchString(name) && word.MatchString(old) && word.MatchString(value):
			column = cmp.Or(column, name)
		case old == "false" || old == "0" || old == "":
			flag = cmp.Or(flag, name)
		case isInProgress(value): // the column has an unusual name
			return name, nil
		case kindValue.MatchString(old) && kindValue.MatchString(value):
			reworded = cmp.Or(reworded, name)
		}
	}
	s := after.store
	if column == "" && flag == "" && filled == "" { // a state whose column has an unusual name, or one in another language
		column = reworded
	}
	switch {
	case column != "":
		return column + " to " + after.fields[column], []string{isFinished(h, column)}
	case flag != "":
		return flag, []string{s.isAmong(s.asText(flag), []string{"", "0", "false"}, false)}
	case filled != "":
		return filled, []string{s.isSet(filled)}
	}
	return "", nil
}

// isFinished returns the condition that a row's state shows finished work.
func isFinished(h history, column string) string {
	states, finished := judgeStates(h, func(r record) string { return r.fields[column] })
	s := h.last()[0].store
	return s.isAmong(s.inLowerCase(column), states, finished)
}
