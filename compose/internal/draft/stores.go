package draft

import (
	"regexp"
	"slices"
	"strings"

	"pestle/systems/catalog"
)

// Store is a service in which an application may keep its effects.
type Store struct {
	Service string `json:"service"`
	Kind    string `json:"kind"`
}

// databases lists the known stores.
var databases = []struct{ kind, images, port, probe string }{
	{"PostgreSQL", `postgres(ql)?|postgis|timescaledb(-ha)?|pgvector`, "5432", "pg_isready"},
	{"MariaDB", `mariadb`, "", "mariadb"},
	{"MySQL", `mysql(-server)?|percona(-server)?`, "3306", "mysqladmin"},
	{"MongoDB", `mongo(db)?(-community-server)?`, "27017", "mongosh"},
	{"ClickHouse", `clickhouse(-server)?`, "8123", "clickhouse-client"},
	{"SQL Server", `mssql/server`, "1433", "sqlcmd"},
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

// findStores lists the databases, and then the other brokers that can be stores.
func (d *Draft) findStores() {
	for _, db := range databases {
		image := regexp.MustCompile(`(^|[-/])(` + db.images + `)([:@][^/]*)?$`)
		for _, c := range d.containers {
			runs := image.MatchString(c.Image) || slices.Contains(c.Ports, db.port) || strings.Contains(strings.Join(c.Health, " "), db.probe)
			if runs && !d.endsByItself(c) && !d.isStore(c.Service) && !tool.MatchString(c.Image) {
				d.Stores = append(d.Stores, Store{c.Service, db.kind})
			}
		}
	}
	for _, c := range d.clusters {
		if name := c.Nodes[0].Service; c.Client != "" && !d.chosen.Has(name) && !slices.Contains(d.chosen.Doubtful, name) {
			d.Stores = append(d.Stores, Store{name, c.Kind})
		}
	}
}

func (d *Draft) isStore(service string) bool {
	return slices.ContainsFunc(d.Stores, func(s Store) bool { return s.Service == service })
}

func (d *Draft) endsByItself(c catalog.Container) bool {
	return c.Job || d.project.SetsUp(d.project.Services[c.Service])
}
