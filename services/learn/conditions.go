package learn

import (
	"fmt"
	"strings"
)

// This file writes the query that lists an effect: in SQL, or as a script for MongoDB.

// listing returns the command that prints one column of the rows of a table that meet all conditions.
func (s *Store) listing(row record, column string, conditions []string) []string {
	if s.Kind == MongoDB {
		return s.command("--eval", documentListing(row, column, conditions))
	}
	selected := s.identifier(column)
	if s.Kind == PostgreSQL && strings.Contains(row.fields[column], "\n") { // the other clients print a value on one line
		selected = "replace(" + s.asText(column) + ", chr(10), ' ')"
	}
	sql := "SELECT " + selected + " FROM " + row.table
	if len(conditions) > 0 {
		sql += " WHERE " + strings.Join(conditions, " AND ")
	}
	return s.query(row.database, sql)
}

// documentListing returns the script for a collection. Its function text returns a field as a dump shows it.
func documentListing(document record, field string, conditions []string) string {
	return fmt.Sprintf(`db.getSiblingDB(%s).getCollection(%s).find().toArray().forEach(function (stored) { var d = JSON.parse(JSON.stringify(stored)); `+
		`function text(name) { return d[name] == null ? '' : typeof d[name] == 'string' ? d[name] : JSON.stringify(d[name]) } `+
		`if (%s) print(text(%s).replace(/\s/g, ' ')) })`,
		scriptText(document.database), scriptText(document.table), strings.Join(append([]string{document.store.isSet(field)}, conditions...), " && "), scriptText(field))
}

var scriptEscapes = strings.NewReplacer(`\`, `\\`, "'", `\'`, "\n", `\n`, "\r", `\r`)

// scriptText returns a text as a constant of JavaScript.
func scriptText(text string) string { return "'" + scriptEscapes.Replace(text) + "'" }

// literal returns a text as a constant of a query. Only words and patterns are passed to it.
func (s *Store) literal(text string) string {
	if s.Kind == MongoDB {
		return scriptText(text)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// identifier returns a column's name for a query in SQL.
func (s *Store) identifier(name string) string {
	quote := `"`
	if s.Kind == MySQL || s.Kind == MariaDB {
		quote = "`"
	}
	return quote + strings.ReplaceAll(name, quote, quote+quote) + quote
}

// asText returns the expression for a column's value as text.
func (s *Store) asText(column string) string {
	switch s.Kind {
	case MongoDB:
		return "text(" + scriptText(column) + ")"
	case MySQL, MariaDB:
		return fmt.Sprintf("CAST(%s AS CHAR)", s.identifier(column))
	}
	return fmt.Sprintf("CAST(%s AS text)", s.identifier(column))
}

// inLowerCase is like asText, without capitals.
func (s *Store) inLowerCase(column string) string {
	if s.Kind == MongoDB {
		return s.asText(column) + ".toLowerCase()"
	}
	return "lower(" + s.asText(column) + ")"
}

// The remaining methods return conditions.

func (s *Store) isSet(column string) string {
	if s.Kind == MongoDB {
		return "d[" + scriptText(column) + "] != null"
	}
	return s.identifier(column) + " IS NOT NULL"
}

func (s *Store) equals(column, value string) string {
	if s.Kind == MongoDB {
		return s.asText(column) + " == " + s.literal(value)
	}
	return s.asText(column) + " = " + s.literal(value)
}

// isLike takes a pattern of SQL, with no other signs than % and _ and the hyphen.
func (s *Store) isLike(column, pattern string) string {
	if s.Kind == MongoDB {
		return "/^" + strings.NewReplacer("%", `[\s\S]*`, "_", ".").Replace(pattern) + "$/.test(" + s.asText(column) + ")"
	}
	return s.asText(column) + " LIKE " + s.literal(pattern)
}

// isAmong tests whether an expression is one of some values or, if wanted is false, none of them.
func (s *Store) isAmong(expression string, values []string, wanted bool) string {
	var literals []string
	for _, value := range values {
		literals = append(literals, s.literal(value))
	}
	list := strings.Join(literals, ", ")
	switch {
	case s.Kind == MongoDB && wanted:
		return "[" + list + "].includes(" + expression + ")"
	case s.Kind == MongoDB:
		return "![" + list + "].includes(" + expression + ")"
	case wanted:
		return expression + " IN (" + list + ")"
	}
	return expression + " NOT IN (" + list + ")"
}
