package compat

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// tokens has the flags of pestle token create for each recorded token.
var tokens = map[string]string{
	"ops":     "--allow admin:*",
	"owner":   "--allow admin:orders*",
	"shop":    "--allow publish:orders --allow lookup:inv* --expires 2099-01-31T09:00:00Z",
	"billing": "--allow subscribe,read:orders/bill*",
	"monitor": "--allow metrics",
}

// guardedRequests each need another grant.
var guardedRequests = []string{
	"POST /pub?topic=orders", "POST /pub?topic=invoices", "POST /pub?topic=public",
	"GET /lookup?topic=invoices", "GET /log?topic=orders",
	"GET /channel/peek?topic=orders&channel=billing", "GET /channel/peek?topic=orders&channel=audit",
	"POST /channel/pause?topic=orders&channel=audit", "GET /metrics", "GET /config/log_level",
}

// bearer returns the name and the value of the header that presents a token.
func bearer(token string) []string { return []string{"Authorization", "Bearer " + token} }

func tokenHash(token string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(token))) }

// writeAccessFile adds tokens to the hand-written access.list, and saves each in NAME.token.
func writeAccessFile(p Program, dir string) error {
	for name, flags := range tokens {
		out := p.Run(dir, "token create "+name+" --access-file access.list "+flags)
		if out.Code != 0 {
			return fmt.Errorf("pestle token create %s: %v", name, out)
		}
		if err := writeFile(filepath.Join(dir, name+".token"), []byte(strings.TrimSpace(out.Stdout))); err != nil {
			return err
		}
	}
	return nil
}

// readAccessFile records the entries of the access file, and what a broker allows each token.
func readAccessFile(p Program, dir string) (Facts, error) {
	f, c := Facts{}, newCluster(p, dir)
	c.fail(f.addValues("list ", c.run("token list --access-file access.list")))
	headers := map[string][]string{"anonymous": nil}
	files, _ := filepath.Glob(filepath.Join(dir, "*.token")) // it fails only for a malformed pattern
	for _, file := range files {
		token, err := os.ReadFile(file)
		c.fail(err)
		headers[filepath.Base(file)] = bearer(strings.TrimSpace(string(token)))
	}
	c.start("--access-file access.list", 1)
	c.awaitHealth()
	for _, q := range []queue{{"orders", "billing"}, {"orders", "audit"}, {"invoices", "audit"}} {
		c.post("/topic/create?topic="+q.topic, "", headers["ops.token"]...)
		c.post("/channel/create"+q.query(), "", headers["ops.token"]...)
	}
	for name, header := range headers {
		for _, request := range guardedRequests {
			status, _ := c.try(1, request, "body", header...)
			f[name+" "+request] = strconv.Itoa(status)
		}
	}
	return f, c.close()
}

// readTopicsFile applies the topics file to a new broker, and records the resulting settings.
func readTopicsFile(p Program, dir string) (Facts, error) {
	f, c := Facts{}, newCluster(p, dir)
	c.start("", 1)
	if c.settle(); c.err == nil {
		c.run("topic apply topics.yaml --http " + c.nodes[1].http)
		c.settle()
		f.addNode(c, 1)
	}
	return f, c.close()
}
