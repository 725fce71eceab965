package learn

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
)

// This file is the client of SQLite, because few images have one.

// SQLiteTask is the task of Pestle's program in a container that calls PrintSQLite.
const SQLiteTask = "sqlite"

// PrintSQLite prints the rows of a query, one on each line. Without a query it prints a dump. It never
// creates the file or changes its data.
//
// The main package must import the driver, modernc.org/sqlite. It takes long to compile, and
// programs that only call campaign.Run do not need it.
func PrintSQLite(ctx context.Context, out io.Writer, file, query string) (err error) {
	place := url.URL{Scheme: "file", Path: file, RawQuery: "mode=rw&_pragma=query_only(1)&_pragma=busy_timeout(2000)"}
	db, err := sql.Open("sqlite", place.String())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if query != "" {
		return eachRow(ctx, db, query, func(_ []string, values []sql.NullString) {
			var texts []string
			for _, value := range values {
				texts = append(texts, strings.ReplaceAll(value.String, "\n", " "))
			}
			fmt.Fprintln(out, strings.Join(texts, "\t"))
		})
	}
	var tables []string
	err = eachRow(ctx, db, "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite_%'", func(_ []string, values []sql.NullString) {
		tables = append(tables, new(Store).identifier(values[0].String))
	})
	for _, table := range tables {
		_ = eachRow(ctx, db, "SELECT * FROM "+table+" LIMIT 2000", func(columns []string, values []sql.NullString) { // a virtual table may need an extension
			fields := map[string]string{}
			for i, value := range values {
				if value.Valid {
					fields[columns[i]] = value.String
				}
			}
			line, _ := json.Marshal(fields) // texts cannot fail
			fmt.Fprintf(out, "main\t%s\t%s\n", table, line)
		})
	}
	return err
}

func eachRow(ctx context.Context, db *sql.DB, query string, handle func(columns []string, values []sql.NullString)) error {
	rows, err := db.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return err
	}
	values := make([]sql.NullString, len(columns))
	var places []any
	for i := range values {
		places = append(places, &values[i])
	}
	for rows.Next() {
		if err := rows.Scan(places...); err != nil {
			return err
		}
		handle(columns, values)
	}
	return rows.Err()
}
