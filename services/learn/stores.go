package learn

import (
	"bytes"
	"encoding/json"
	"slices"
)

// This file reads all that a store holds.

// The kinds of stores that can be read.
const (
	PostgreSQL = "PostgreSQL"
	MySQL      = "MySQL"
	MariaDB    = "MariaDB"
	SQLite     = "SQLite"
	MongoDB    = "MongoDB"
	KeyValue   = "Redis"
)

// Store is a database.
type Store struct {
	Service, Kind string
	Client        []string // the command of its client, with the login; further arguments follow it
}

// record is a row, a document, or one value of a key.
type record struct {
	store           *Store
	database, table string            // for a key, table is its type
	fields          map[string]string // a column that is NULL is missing
}

// The fields of a record of a key.
const fieldKey, fieldName, fieldValue, fieldTTL = "key", "name", "value", "ttl"

// Each dump prints a line for each record: its database, its table and its fields as JSON, with tabs between
// them. It has at most 2,000 records of a table, the newest if the store can tell.
const (
	postgresTables = `SELECT format('SELECT current_database(), %L, to_jsonb(t) FROM %s t ORDER BY ctid DESC LIMIT 2000;', oid::regclass, oid::regclass)
		FROM pg_class WHERE relkind = 'r' AND relpersistence <> 't' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema|_timescaledb_c)'`
	postgresDump = `set -e; names=$("$@" -c 'SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate')
		for name in $names; do "$@" -d "$name" -c "$0" | "$@" -d "$name" -F "$(printf '\t')"; done`

	mysqlTables = "SET group_concat_max_len = 1000000; SELECT CONCAT('SELECT ', QUOTE(table_schema), ', ', QUOTE(CONCAT('`', table_name, '`')), ', JSON_OBJECT(', " +
		"GROUP_CONCAT(QUOTE(column_name), ', `', column_name, '`'), ') FROM `', table_schema, '`.`', table_name, '` LIMIT 2000;') FROM information_schema.columns " +
		"WHERE table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema') AND data_type NOT REGEXP 'blob|binary|bit|geometry|point' GROUP BY table_schema, table_name"
	mysqlDump = `set -e; queries=$("$@" -r -e "$0"); printf '%s\n' "$queries" | "$@" -r --force`

	documentsDump = `db.adminCommand({listDatabases: 1, nameOnly: true}).databases.forEach(function (each) {
	if (['admin', 'config', 'local'].includes(each.name)) return
	var database = db.getSiblingDB(each.name)
	database.getCollectionInfos({type: 'collection'}).forEach(function (collection) {
		if (collection.name.startsWith('system.')) return
		database.getCollection(collection.name).find().sort({$natural: -1}).limit(2000).toArray().forEach(function (stored) {
			print(each.name + '\t' + collection.name + '\t' + JSON.stringify(stored))
		})
	})
})`

	keysDump = `local lines = {}
for db = 0, 15 do
	if redis.pcall('SELECT', db).err then break end
	for n, key in ipairs(redis.call('KEYS', '*')) do
		if n > 2000 then break end
		local kind, ttl = redis.call('TYPE', key).ok, redis.call('TTL', key)
		local function add(name, value) lines[#lines + 1] = db .. '\t' .. kind .. '\t' .. cjson.encode({key = key, name = name, value = value, ttl = ttl}) end
		local function each(values) for _, value in ipairs(values) do add('', value) end end
		if kind == 'string' then add('', redis.call('GET', key))
		elseif kind == 'list' then each(redis.call('LRANGE', key, 0, 1999))
		elseif kind == 'set' then each(redis.call('SMEMBERS', key))
		elseif kind == 'zset' then each(redis.call('ZRANGE', key, -2000, -1))
		elseif kind == 'hash' then local all = redis.call('HGETALL', key) for i = 1, #all, 2 do add(all[i], all[i + 1]) end
		elseif kind == 'stream' then for _, entry in ipairs(redis.call('XREVRANGE', key, '+', '-', 'COUNT', 2000)) do add('', table.concat(entry[2], ' ')) end
		end
	end
end
return lines`
)

// dumpCommand returns the command that prints the store's records.
func (s *Store) dumpCommand() []string {
	switch s.Kind {
	case PostgreSQL:
		return slices.Concat([]string{"sh", "-c", postgresDump, postgresTables}, s.Client)
	case MySQL, MariaDB:
		return slices.Concat([]string{"sh", "-c", mysqlDump, mysqlTables}, s.Client)
	case MongoDB:
		return s.command("--eval", documentsDump)
	case KeyValue:
		return s.command("EVAL", keysDump, "0")
	}
	return s.command()
}

func (s *Store) command(arguments ...string) []string { return slices.Concat(s.Client, arguments) }

// parseDump returns the records of a dump. It skips a line that is none, such as a client's warning.
func (s *Store) parseDump(dump []byte) (records []record) {
	for line := range bytes.Lines(dump) {
		parts := bytes.SplitN(line, []byte("\t"), 3)
		var raw map[string]json.RawMessage
		if len(parts) < 3 || json.Unmarshal(parts[2], &raw) != nil {
			continue
		}
		r := record{store: s, database: string(parts[0]), table: string(parts[1]), fields: map[string]string{}}
		for name, value := range raw {
			text := string(value)
			if text != "null" {
				_ = json.Unmarshal(value, &text) // any other type stays as it is written
				r.fields[name] = text
			}
		}
		records = append(records, r)
	}
	return records
}

// query returns the command that runs a query in one of the store's databases.
func (s *Store) query(database, sql string) []string {
	switch s.Kind {
	case PostgreSQL:
		return s.command("-d", database, "-c", sql)
	case SQLite:
		return s.command(sql)
	}
	return s.command("-D", database, "-e", sql)
}
