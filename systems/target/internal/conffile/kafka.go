package conffile

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

func kafka() format {
	return format{
		kind: "kafka", names: `\.properties\b|kafka`, scan: scanProperties, finish: finishKafka,
		signs: `((advertised\.)?listeners|log\.dirs?|(broker|node)\.id|process\.roles|zookeeper\.connect|num\.partitions|min\.insync\.replicas|log\.(retention|flush)\.[\w.]+|[\w.]+\.replication\.factor)[ \t=:]`,
		usual: `(log|num|default|min|max|offsets|transaction|group|share|replica|socket|auto|unclean|message|compression|delete|broker|controller|controlled|inter|leader|metadata|queued|zookeeper|listener|advertised|sasl)\..*`,
		rules: []rule{
			{logins, `(.*\.)?(ssl|sasl)\..*|authorizer\..*|super\.users|allow\.everyone\..*|principal\.builder\.class|delegation\.token\..*|.*(password|secret|credentials?|license)(\..*)?`},
			{addresses, `(.*\.)?listeners|advertised\..*|listener\..*|.*\.listener\.names?|security\.inter\.broker\.protocol|port|host\.name`},
			{paths, `log\.dirs?|metadata\.log\.dir`},
			{peers, `process\.roles|(broker|node)\.id(\..*)?|broker\.rack|controller\.quorum\.(voters|auto\.join\.enable)|.*bootstrap\.servers|zookeeper\..*|` +
				`(kafka\.)?metrics?\.reporters|confluent\.(metrics|support)\..*|remote\.log\..*|(rsm|rlmm)\.config\..*`},
		},
	}
}

var (
	// propertyLine matches a comment, or a property with its continuation lines.
	propertyLine = regexp.MustCompile(`[#!].*|(?:[^\s\\]|\\(?s:.)?)(?:[^\n\\]|\\(?s:.)?)*`)
	property     = regexp.MustCompile(`(?s)^((?:[^\s=:\\]|\\.)*)[ \t\f]*[=:]?[ \t\f]*(.*)`)
	continuation = regexp.MustCompile(`\\(\n[ \t\f]*|.)`)
	escape       = regexp.MustCompile(`\\(u[0-9a-fA-F]{4}|.|$)`)
)

// scanProperties splits a text as java.util.Properties does.
func scanProperties(text, _ string) (entries []entry, _ error) {
	for _, at := range propertyLine.FindAllStringIndex(text, -1) {
		e := entry{from: at[0], to: at[1]}
		if line := text[e.from:e.to]; line[0] != '#' && line[0] != '!' {
			parts := property.FindStringSubmatch(continuation.ReplaceAllStringFunc(line, joinLines))
			e.key, e.value = unescape(parts[1]), strings.TrimSpace(unescape(parts[2]))
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func joinLines(escaped string) string {
	if escaped[1] == '\n' {
		return ""
	}
	return escaped
}

func unescape(text string) string {
	return escape.ReplaceAllStringFunc(text, func(escaped string) string {
		if code, err := strconv.ParseUint(strings.TrimPrefix(escaped, `\u`), 16, 16); err == nil {
			return string(rune(code))
		}
		return cmp.Or(map[string]string{`\t`: "\t", `\n`: "\n", `\r`: "\r", `\f`: "\f"}[escaped], escaped[1:])
	})
}

// Properties returns the last value of each key in the text of a Java properties file.
func Properties(text string) map[string]string {
	entries, _ := scanProperties(text, "") // it never fails
	values := map[string]string{}
	for _, e := range entries {
		if e.key != "" {
			values[e.key] = e.value
		}
	}
	return values
}

func finishKafka(c *copier) error {
	if c.value(`process\.roles`) == "controller" {
		return fmt.Errorf("%s: this is the file of a controller, which stores no message; name the file of a broker", c.last(`process\.roles`).where())
	}
	if s := c.last(`bootstrap\.servers`); s != nil && c.signsIn(s.file.text) == 0 {
		return fmt.Errorf("%s: this is the file of a client; name the file of a broker", s.where())
	}
	if c.last(`zookeeper\.connect`) != nil {
		c.note("The file is for ZooKeeper, but the test runs KRaft controllers in the brokers.")
	}
	noteControllersKeys(c)
	const offsets = `offsets\.topic\.replication\.factor`
	for _, key := range []string{`default\.replication\.factor`, `min\.insync\.replicas`, offsets, `transaction\.state\.log\.replication\.factor`} {
		if copies, _ := strconv.Atoi(c.value(key)); copies > 1 { // 0 if the key is absent
			c.countNodes(c.last(key))
			c.WhyNodes += "=" + strconv.Itoa(copies)
			return nil
		}
	}
	const voters = `controller\.quorum\.(voters|bootstrap\.servers)`
	switch {
	case strings.Contains(c.value(voters), ","):
		c.Nodes, c.WhyNodes = 3, "the file has several controllers"
	case c.last(offsets) == nil:
		c.Nodes, c.WhyNodes = 3, "the file leaves offsets.topic.replication.factor at 3"
	default:
		c.countNodes(nil)
	}
	return nil
}

// noteControllersKeys names the settings that take effect only because the test's brokers are also controllers.
func noteControllersKeys(c *copier) {
	if c.value(`process\.roles`) != "broker" {
		return
	}
	var keys []string
	for _, key := range []string{"min.insync.replicas", "default.replication.factor", "unclean.leader.election.enable"} {
		if c.last(regexp.QuoteMeta(key)) != nil {
			keys = append(keys, key)
		}
	}
	if keys == nil {
		return
	}
	c.Unseen = "your controllers' file, which the test lacks, decides " + strings.Join(keys, " and ")
	c.note("The file has no controller role, and %s. Check that it has the same values, or test a Compose project.", c.Unseen)
}
