package draft

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pestle/systems/catalog"
)

// Store is a service in which an application may keep its effects.
type Store struct {
	Service string `json:"service"`
	Kind    string `json:"kind"`

	listing []string // the command that prints the effects
}

const query = "SELECT YOUR_ID_COLUMN FROM YOUR_TABLE"

// sqliteFile matches the path of a SQLite database, alone or in a URL such as sqlite:////data/a.db.
var sqliteFile = regexp.MustCompile(`^(?:sqlite:///|file:)?([\w./-]*/[\w.-]+\.(?:db|sqlite3?))$`)

// sqliteFileOf returns the SQLite database that a container's variables name, or "".
func sqliteFileOf(c catalog.Container) string {
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		if m := sqliteFile.FindStringSubmatch(c.Env[name]); m != nil && !otherUse.MatchString(name) {
			return m[1]
		}
	}
	return ""
}

// databases lists the known stores. A listing names the container's variables, never their secrets.
var databases = []struct {
	kind, images, port, probe string
	listing                   func(variables) string
}{
	{"PostgreSQL", `postgres(ql)?|postgis|timescaledb(-ha)?|pgvector`, "5432", "pg_isready", func(v variables) string {
		return v.refer("PGPASSWORD=", "POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD") + "psql " + cmp.Or(v.refer("-U ", "POSTGRES_USER", "POSTGRESQL_USERNAME", "PGUSER"), "-U postgres ") +
			v.refer("-d ", "POSTGRES_DB", "POSTGRESQL_DATABASE") + `-Atc "` + query + `"`
	}},
	{"MariaDB", `mariadb`, "", "mariadb", func(v variables) string { return v.mysqlListing("mariadb") }},
	{"MySQL", `mysql(-server)?|percona(-server)?`, "3306", "mysqladmin", func(v variables) string { return v.mysqlListing("mysql") }},
	{"MongoDB", `mongo(db)?(-community-server)?`, "27017", "mongosh", func(v variables) string {
		login := v.refer("--authenticationDatabase admin -p ", "MONGO_INITDB_ROOT_PASSWORD", "MONGODB_ROOT_PASSWORD")
		if login != "" {
			login += cmp.Or(v.refer("-u ", "MONGO_INITDB_ROOT_USERNAME", "MONGODB_ROOT_USER"), "-u root ")
		}
		return "mongosh --quiet " + login + cmp.Or(v.refer("", "MONGO_INITDB_DATABASE", "MONGODB_DATABASE"), "YOUR_DATABASE ") + `--eval "db.YOUR_COLLECTION.find().forEach(d => print(d.YOUR_ID_FIELD))"`
	}},
	{"ClickHouse", `clickhouse(-server)?`, "8123", "clickhouse-client", func(v variables) string {
		return "clickhouse-client " + v.refer("--user ", "CLICKHOUSE_USER") + v.refer("--password ", "CLICKHOUSE_PASSWORD") + v.refer("-d ", "CLICKHOUSE_DB") + `-q "` + query + `"`
	}},
	{"SQL Server", `mssql/server`, "1433", "sqlcmd", func(v variables) string {
		return "/opt/mssql-tools*/bin/sqlcmd -C -b -h -1 -U sa " + v.refer("-P ", "MSSQL_SA_PASSWORD", "SA_PASSWORD") + `-d YOUR_DATABASE -Q "SET NOCOUNT ON; ` + query + `"`
	}},
}

type variables map[string]string

// refer returns a prefix, a shell's reference to the first of some variables that is set, and a
// space. It returns "" if none is set.
func (v variables) refer(prefix string, names ...string) string {
	for _, name := range names {
		if v[name] != "" {
			return prefix + `"$` + name + `" `
		} else if v[name+"_FILE"] != "" {
			return prefix + `"$(cat "$` + name + `_FILE")" `
		}
	}
	return ""
}

func (v variables) mysqlListing(client string) string {
	user, password := v.refer("-u ", "MARIADB_USER", "MYSQL_USER"), v.refer("MYSQL_PWD=", "MARIADB_PASSWORD", "MYSQL_PASSWORD")
	if user == "" {
		user, password = "-u root ", v.refer("MYSQL_PWD=", "MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD")
	}
	return password + client + " " + user + cmp.Or(v.refer("", "MARIADB_DATABASE", "MYSQL_DATABASE"), "YOUR_DATABASE ") + `-NBe "` + query + `"`
}

// findStores lists the databases, and then the other brokers that can be stores.
func (d *Draft) findStores() {
	for _, db := range databases {
		image := regexp.MustCompile(`(^|[-/])(` + db.images + `)([:@][^/]*)?$`)
		for _, c := range d.containers {
			runs := image.MatchString(c.Image) || slices.Contains(c.Ports, db.port) || strings.Contains(strings.Join(c.Health, " "), db.probe)
			if runs && !d.endsByItself(c) && !d.isStore(c.Service) && !tool.MatchString(c.Image) {
				d.Stores = append(d.Stores, Store{c.Service, db.kind, []string{"sh", "-c", db.listing(c.Env)}})
			}
		}
	}
	for _, c := range d.clusters {
		if name := c.Nodes[0].Service; c.Listing != nil && !d.chosen.Has(name) {
			d.Stores = append(d.Stores, Store{name, c.Kind, c.Listing})
		}
	}
}

func (d *Draft) isStore(service string) bool {
	return slices.ContainsFunc(d.Stores, func(s Store) bool { return s.Service == service })
}

func (d *Draft) endsByItself(c catalog.Container) bool {
	return c.Job || d.project.Services[c.Service].SetsUp()
}
