package draft

import (
	"cmp"
	"slices"
	"strings"

	"pestle/services/learn"
	"pestle/systems/catalog"
)

// This file writes the commands that log in to a store. They name its container's variables, never
// their secrets.

// readable returns the store in a service, if learning can read it.
func (d *Draft) readable(service string) (store learn.Store, found bool) {
	v := variables(d.container(service).Env)
	client := ""
	if i := slices.IndexFunc(d.Stores, func(s Store) bool { return s.Service == service }); i >= 0 {
		store.Kind = d.Stores[i].Kind
	}
	switch store.Kind {
	case learn.PostgreSQL:
		client = v.refer("PGPASSWORD=", "POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD") + "psql -XAt " +
			cmp.Or(v.refer("-U ", "POSTGRES_USER", "POSTGRESQL_USERNAME", "PGUSER"), "-U postgres ") + "-d postgres "
	case learn.MySQL, learn.MariaDB:
		client = v.mysqlClient(strings.ToLower(store.Kind))
	case learn.MongoDB:
		client = v.mongoClient()
	}
	if i := slices.IndexFunc(d.clusters, func(c catalog.Cluster) bool { return c.Has(service) && isKeyValue(c) }); i >= 0 {
		store.Kind = learn.KeyValue
		client = d.clusters[i].Client + " "
	}
	store.Service = service
	store.Client = []string{"sh", "-c", client + `"$@"`, "client"}
	return store, client != ""
}

func (v variables) mysqlClient(program string) string {
	user, password := "-u root ", v.refer("MYSQL_PWD=", "MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD")
	if own := v.refer("-u ", "MARIADB_USER", "MYSQL_USER"); own != "" {
		user, password = own, v.refer("MYSQL_PWD=", "MARIADB_PASSWORD", "MYSQL_PASSWORD")
	}
	return password + program + " -NB " + user
}

// mongoClient uses the old shell only in an image without mongosh.
func (v variables) mongoClient() string {
	const program = `"$(command -v mongosh || echo mongo)" --quiet `
	password := v.refer("-p ", "MONGO_INITDB_ROOT_PASSWORD", "MONGODB_INITDB_ROOT_PASSWORD", "MONGODB_ROOT_PASSWORD")
	if password == "" {
		return program
	}
	user := cmp.Or(v.refer("-u ", "MONGO_INITDB_ROOT_USERNAME", "MONGODB_INITDB_ROOT_USERNAME", "MONGODB_ROOT_USER"), "-u root ")
	return program + user + password + "--authenticationDatabase admin "
}

// isKeyValue reports whether a broker also stores keys, so that it may be a cache or hold a job library's queues.
func isKeyValue(c catalog.Cluster) bool { return c.Client != "" }
