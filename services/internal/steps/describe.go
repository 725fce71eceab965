package steps

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// describe fills in the Step of each pattern. A key counts only the steps of its own kind, so
// that it survives when another run learns one step more or less elsewhere.
func describe(patterns []*pattern) {
	counts := map[string]int{}
	for _, p := range patterns {
		kind, name := p.kindAndName()
		kind = p.place.service + "/" + kind
		counts[kind]++
		p.Step = Step{
			Key: fmt.Sprintf("%s/%d", kind, counts[kind]), Service: p.place.service, Name: name, Sample: p.excerpt(),
			Child:      p.always(func(e example) bool { return e.Child }),
			Medium:     p.medium(),
			Continues:  p.Continues,
			SameCall:   p.SameCall,
			ByPosition: 2*p.count(func(e example) bool { return e.input == "" }) > p.support(),
		}
	}
}

var requestLine = regexp.MustCompile(`^[A-Z]+ \S+ HTTP/1\.[01]\r\n`)

func (p *pattern) medium() appnote.Medium {
	first := p.examples[0]
	_, notTCP := netip.ParseAddrPort(first.Target)
	switch {
	case first.Op != tracer.Write:
		return ""
	case first.Medium == tracer.File:
		return appnote.FileData
	case first.Medium == tracer.Incoming:
		return appnote.Caller
	case notTCP != nil:
		return appnote.UnixConnection
	case p.always(func(e example) bool { return requestLine.Match(e.Data) }):
		return appnote.HTTPRequest
	}
	return appnote.TCPConnection
}

func (p *pattern) kindAndName() (kind, name string) {
	first := p.examples[0]
	switch p.place.medium {
	case tracer.Incoming:
		return "caller/response", "the response to the caller"
	case tracer.File:
		verb := map[tracer.Op][2]string{
			tracer.Write: {"write", "the write to "}, tracer.Rename: {"rename", "the rename to "},
			tracer.Link: {"link", "the link to "}, tracer.Unlink: {"remove", "the removal of "},
		}[first.Op]
		return "file:" + cmp.Or(p.place.name, "*") + "/" + verb[0], verb[1] + p.fileName()
	}
	peer := p.place.name
	if peer == first.Target {
		peer = "peer" // an address differs between runs
	}
	switch {
	case p.showsID():
		return peer + "/id", "the write to " + p.place.name
	case p.always(func(e example) bool { return e.opens }):
		return peer + "/open", "the first write on a new connection to " + p.place.name
	}
	return peer + "/write", "the write to " + p.place.name
}

func (p *pattern) fileName() string {
	path := mainFile(p.examples[0].Target)
	switch {
	case p.always(func(e example) bool { return mainFile(e.Target) == path }):
		return "the file " + filepath.Base(path)
	case p.place.name == "" || p.place.name == "*":
		return "a file in " + filepath.Base(filepath.Dir(path))
	}
	return "the file " + p.place.name
}

// excerpt returns the longest excerpt that two samples share, which rules out random bytes.
func (p *pattern) excerpt() (longest string) {
	seen := map[string]bool{}
	for _, e := range p.examples {
		if e.setup || e.Paged || e.Medium == tracer.File && !e.named {
			continue
		}
		text := excerpt(e.Data)
		if seen[text] && len(text) > len(longest) {
			longest = text
		}
		seen[text] = true
	}
	return longest
}
