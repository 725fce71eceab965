package scenarios

import (
	"reflect"
	"strings"
	"testing"

	"pestle/services"
)

func TestAPlanKeepsTheOrderOfOutsideResponses(t *testing.T) {
	p, err := projectPlan("stack.yaml", `application.outside={"GET b.example/x": "{new_id}", "* a.example": {status: 402, body: "", headers: {A: b}}}`)
	if err != nil {
		t.Fatal(err)
	}
	want := []services.OutsideResponse{{To: "GET b.example/x", Status: 200, Body: "{new_id}"}, {To: "* a.example", Status: 402, Headers: map[string]string{"A": "b"}}}
	if got := p.Workload.Application.Outside; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestMistakesAboutOutsideCalls(t *testing.T) {
	const scenario = "name: shop\ncompose: {files: [compose.yaml]}\ntarget: none\n" +
		"application: {service: api, send: {command: [send]}, effects: {calls: POST pay.example}}\n"
	for settings, want := range map[string]string{
		"application.effects.calls=pay.example/v1":                              "must be a method in capitals",
		"application.effects.calls=POST https://pay.example":                    "must have no scheme",
		"application.effects.calls=POST payments/v1":                            "must name a host outside the project",
		"application.effects.calls=MAIL mail.example/a":                         "must have no path",
		"application.effects.calls=MAIL *;application.guarantee=exactly-once":   "set application.guarantee to at-least-once",
		"application.effects.command=[list]":                                    "exactly one of the keys command, topic and calls",
		"compose.allow=network":                                                 "the calls then reach the real hosts",
		"application.outside=[a]":                                               "must be a mapping of calls to responses",
		`application.outside={"GET a.example": {rate: 2}}`:                      "put a body of JSON in quotes",
		`application.outside={"GET a.example": {body: {rate: 2}}}`:              "put JSON in quotes",
		`application.outside={"GET a.example": {status: fine}}`:                 "must have a status in 200..599",
		`application.outside={"GET a.example": {headers: [a]}}`:                 "must be a mapping of names",
		`application.outside={"GET a.example": {headers: {"a b": c}}}`:          "has the invalid header",
		`application.outside={"MAIL *": ok}`:                                    "mail, which is always accepted",
		`application.outside={"GET a.example": first, "GET a.example": second}`: "twice",
	} {
		_, err := Parse("stack.yaml", []byte(scenario), strings.Split(settings, ";"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
