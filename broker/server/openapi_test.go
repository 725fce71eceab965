package server

import (
	"cmp"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/xeipuuv/gojsonschema"
	"go.yaml.in/yaml/v4"
)

const openAPIFile = "../../docs/broker/openapi.yaml"

// openAPI is the part of the OpenAPI file that the tests check.
type openAPI struct {
	Paths      map[string]map[string]apiOperation
	Components struct {
		Parameters map[string]apiParameter
		Responses  map[string]apiBody
		Schemas    map[string]any
	}
	operations map[string]apiOperation // by the key of router.rules
}

type apiOperation struct {
	Permission  []string `yaml:"x-permission"`
	Parameters  []apiParameter
	RequestBody apiBody `yaml:"requestBody"`
	Responses   map[string]apiBody
}

type apiParameter struct {
	Ref      string `yaml:"$ref"`
	Name, In string
	Required bool
}

type apiBody struct {
	Ref     string `yaml:"$ref"`
	Content map[string]struct{ Schema any }
}

// readOpenAPI reads the file, and resolves its references to parameters and responses.
func readOpenAPI(t *testing.T) *openAPI {
	t.Helper()
	api := &openAPI{operations: map[string]apiOperation{}}
	text, err := os.ReadFile(openAPIFile)
	if err = cmp.Or(err, yaml.Unmarshal(text, api)); err != nil {
		t.Fatal(err)
	}
	for template, methods := range api.Paths {
		prefix, _, _ := strings.Cut(template, "{")
		for method, op := range methods {
			for i, p := range op.Parameters {
				op.Parameters[i] = cmp.Or(api.Components.Parameters[path.Base(p.Ref)], p)
			}
			for status, r := range op.Responses {
				if r.Ref != "" {
					op.Responses[status] = api.Components.Responses[path.Base(r.Ref)]
				}
			}
			api.operations[strings.ToUpper(method)+" "+prefix] = op
		}
	}
	forbidOtherFields(api.Components.Schemas)
	return api
}

// forbidOtherFields makes the schemas refuse fields that they do not list. The file itself allows
// those, because later releases add fields.
func forbidOtherFields(node any) {
	object, _ := node.(map[string]any)
	for _, child := range object {
		forbidOtherFields(child)
	}
	if properties, lists := object["properties"].(map[string]any); lists {
		properties["warnings"], object["additionalProperties"] = true, false
	}
}

func TestStaticOpenAPIMatchesTheRoutes(t *testing.T) {
	left := readOpenAPI(t).operations
	// Several methods can share a row of queryRules, so the names are compared for each path.
	declared, described := map[string]bool{}, map[string]bool{}
	for route, need := range startIn(t, t.TempDir()).routes().rules {
		if route == "/" || path.Dir(route) == "/debug/pprof" && route != "/debug/pprof/" {
			continue
		}
		if route[0] == '/' {
			route = "GET " + route
		}
		op, found := left[route]
		if delete(left, route); !found {
			t.Errorf("%s lacks %s", openAPIFile, route)
			continue
		}
		if got := strings.Join(op.Permission, ","); got != need.permission.String() {
			t.Errorf("%s: x-permission is %q, but the route needs %q", route, got, need.permission)
		}
		method, target, _ := strings.Cut(route, " ")
		rule, hasRule := queryRuleOf(method, target)
		for _, name := range rule.names {
			declared[target+"?"+name] = true
		}
		for _, p := range op.Parameters {
			if p.In == "query" && hasRule && !slices.Contains(rule.names, p.Name) {
				t.Errorf("%s has no parameter %s", route, p.Name)
			}
			described[target+"?"+p.Name] = true
		}
	}
	for parameter := range declared {
		if !described[parameter] {
			t.Errorf("%s lacks the parameter %s", openAPIFile, parameter)
		}
	}
	for route := range left {
		t.Errorf("%s describes %s, which the broker does not serve", openAPIFile, route)
	}
}

// apiSession uses every operation. A line has the status, the request and its body. $ID and $RECEIPT
// come from the latest response with such a field. A lone node refuses most changes of the members.
const apiSession = `200 POST /topic/create?topic=t
200 POST /topic/apply {"topics":[{"name":"u","partitions":2,"retention":{"ttl":"1h"},"deduplication":{"window":"1m"},"channels":[{"name":"c","policy":{"ordered":true}}]}]}
200 POST /topic/retention?topic=t {"max_age":"1h","max_bytes":"1GiB","keep_unfinished":true,"ttl":"1h","max_length":99,"when_full":"refuse"}
200 POST /topic/deduplication?topic=t {"window":"1m","max_keys":1000}
200 POST /channel/create?topic=t&channel=c&start=earliest
200 POST /channel/create?topic=t&channel=c
200 POST /channel/policy?topic=t&channel=c {"max_attempts":2,"jitter":0.5,"backoff":"1s"}
200 POST /pub?topic=t&delay=1h&format=json x
200 POST /message/cancel?topic=t&id=$ID
200 POST /mpub?topic=t&format=json x
200 POST /message/delete?topic=t&id=$ID
200 POST /pub?topic=t&key=k&header=a:b x
200 POST /channel/publish?topic=t&channel=c x
200 GET /channel/peek?topic=t&channel=c
200 GET /log?topic=t&count=9
200 POST /publish?topic=t [{"body":"x","key":"k","idempotency_key":"i","headers":{"a":"b"},"delay":"1s","ttl":"1h"}]
409 POST /publish?topic=t [{"body_base64":"/w=="},{"body":"x","partition":9}]
200 POST /channel/pull?topic=t&channel=c&max=9&wait=20s
200 POST /channel/answer?topic=t&channel=c [{"receipt":"$RECEIPT","action":"reject","reason":"why"}]
409 POST /channel/answer?topic=t&channel=c [{"receipt":"$RECEIPT","action":"retry","delay":"1s"}]
200 POST /topic/grow?topic=t&partitions=2
200 POST /channel/redrive?topic=t&channel=c {"rate":5,"from":"t.dead"}
200 GET /channel/redrive?topic=t&channel=c
200 DELETE /channel/redrive?topic=t&channel=c
200 GET /channel/seek?topic=t&channel=c&to=latest
200 POST /channel/seek?topic=t&channel=c&to=latest
200 GET /stats?format=json
200 GET /stats?format=json&topic=absent
200 GET /stats
200 GET /stats/history
200 GET /topic/retention?topic=t
200 DELETE /topic/retention?topic=t
200 GET /topic/deduplication?topic=t
200 DELETE /topic/deduplication?topic=t
200 GET /channel/policy?topic=t&channel=c
200 DELETE /channel/policy?topic=t&channel=c
200 GET /lookup?topic=t
200 GET /channels?topic=t
200 GET /topics
200 GET /nodes
409 POST /topic/tombstone?topic=t
200 GET /backup
200 POST /channel/pause?topic=t&channel=c
200 POST /channel/unpause?topic=t&channel=c
200 POST /channel/empty?topic=t&channel=c
200 POST /channel/delete?topic=t&channel=c
200 POST /topic/pause?topic=t
200 POST /topic/unpause?topic=t
200 POST /topic/empty?topic=t
200 POST /topic/delete?topic=t
200 GET /livez
200 GET /readyz
200 GET /healthz
200 GET /ping
404 GET /can-stop?node=9
200 GET /metrics
200 GET /info
200 GET /cluster
200 POST /cluster/transfer?node=1&group=all
200 POST /cluster/drain?node=1&undo=true
200 POST /cluster/upgrade
409 POST /cluster/add?node=2&address=127.0.0.1:1
409 POST /cluster/remove?node=1
404 POST /cluster/replace?node=9
404 DELETE /cluster/replace?node=9
200 GET /whoami
200 POST /access {"kind":"certificate","name":"shop","allow":["publish:t"]}
200 GET /access
200 DELETE /access?kind=certificate&name=shop
200 GET /config/broadcast_address
200 PUT /config/nsqlookupd_tcp_addresses []
200 GET /debug/pprof/heap
200 PUT /debug/setblockrate?rate=0
200 POST /debug/freememory`

func TestOpenAPIMatchesTheResponses(t *testing.T) {
	api, g := readOpenAPI(t), startGuarded(t, nil)
	g.until("GET /readyz", "", "200")
	unused, latest := maps.Clone(api.operations), map[string]string{}
	variables := regexp.MustCompile(`"(id|receipt)":"([^"]+)"`)
	for line := range strings.SplitSeq(apiSession, "\n") {
		words := append(strings.Fields(os.Expand(line, func(name string) string { return latest[name] })), "")
		status, method, target, body := words[0], words[1], words[2], words[3]
		route, _, _ := strings.Cut(method+" "+target, "?")
		if _, exact := api.operations[route]; !exact {
			route, _ = path.Split(route)
		}
		op := api.operations[route]
		delete(unused, route)
		for _, p := range op.Parameters {
			if p.Required && p.In == "query" {
				if got, _, _ := g.exchange(method, target, p.Name, body); got != "400" {
					t.Errorf("%s: without the required parameter %s, the status is %s", line, p.Name, got)
				}
			}
		}
		api.checkJSON(t, line, op.RequestBody, body)
		got, kind, response := g.exchange(method, target, "", body)
		want, listed := op.Responses[got]
		if !listed {
			want = op.Responses["default"]
		}
		if _, described := want.Content[kind]; got != status || !described && response != "" {
			t.Errorf("%s: got %s, as %s: %.200q", line, got, kind, response)
		} else if kind == "application/json" {
			api.checkJSON(t, line, want, response)
		}
		for _, field := range variables.FindAllStringSubmatch(response, -1) {
			latest[strings.ToUpper(field[1])] = field[2]
		}
	}
	for route := range unused {
		t.Errorf("apiSession does not use %s", route)
	}
}

// exchange sends a request as the user root, without the query parameter omit.
func (g *guarded) exchange(method, target, omit, body string) (status, contentType, response string) {
	r, err := http.NewRequest(method, g.url(target), strings.NewReader(body))
	if err != nil {
		g.t.Fatal(err)
	}
	query := r.URL.Query()
	query.Del(omit)
	r.URL.RawQuery = query.Encode()
	r.SetBasicAuth("root", secretOf("root"))
	r.Header.Set("Accept", "application/vnd.nsq; version=1.0") // otherwise /lookup adds the fields for old clients
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		g.t.Fatal(err)
	}
	defer answer.Body.Close()
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		g.t.Fatal(err)
	}
	contentType, _, _ = strings.Cut(answer.Header.Get("Content-Type"), ";")
	return strconv.Itoa(answer.StatusCode), contentType, string(data)
}

// checkJSON validates a body against its JSON schema, if it has one.
func (api *openAPI) checkJSON(t *testing.T, request string, want apiBody, body string) {
	t.Helper()
	content, isJSON := want.Content["application/json"]
	if !isJSON {
		return
	}
	schema := map[string]any{"allOf": []any{content.Schema}, "components": map[string]any{"schemas": api.Components.Schemas}}
	result, err := gojsonschema.Validate(gojsonschema.NewGoLoader(schema), gojsonschema.NewStringLoader(body))
	if err != nil {
		t.Fatalf("%s: %v", request, err)
	}
	if !result.Valid() {
		t.Errorf("%s: %v in %s", request, result.Errors(), body)
	}
}
