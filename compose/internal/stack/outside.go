package stack

import (
	"maps"
	"path"
	"slices"
	"strings"

	"pestle/compose/internal/relocate"
	"pestle/scenarios"
)

// This file prepares a copy for the stand-in that answers its calls to outside hosts.

// TrustDir holds the certificates that the services trust. The harness writes them.
const TrustDir = relocate.Dir + "/trust"

// trustVariables name a file of certificate authorities, for OpenSSL and Go and for the clients that
// do not read the first of them.
var trustVariables = strings.Fields(`SSL_CERT_FILE REQUESTS_CA_BUNDLE CURL_CA_BUNDLE NODE_EXTRA_CA_CERTS AWS_CA_BUNDLE
	GRPC_DEFAULT_SSL_ROOTS_FILE_PATH HTTPLIB2_CA_CERTS DENO_CERT GIT_SSL_CAINFO PERL_LWP_SSL_CA_FILE`)

// Outside is what the harness must know to stand in for the outside hosts.
type Outside struct {
	Names   []string // the host names of all services, also of those that do not start
	Domains []string // the networks, whose names the engine accepts after a service's

	MachineNames []string             // the host names of the engine's machine
	Published    map[uint16]Published // by the port on that machine

	// OwnTrust has the files that the project itself names in a variable, by service and variable.
	OwnTrust map[string]map[string]string
}

// CommonBundle returns the file that a service gets in the variables that the project does not set.
func CommonBundle(service string) string { return OwnBundle(service, "common") }

// OwnBundle returns the file that a service gets in place of the one that the project names in a variable.
func OwnBundle(service, variable string) string {
	return path.Join(TrustDir, "services", service, variable+".pem")
}

// outside returns nil if the copy has no stand-in.
func (c *Copy) outside(site Site) *Outside {
	if !c.plan.Demands().HasService || c.Source.Allows(scenarios.AllowNetwork) {
		return nil
	}
	o := &Outside{MachineNames: c.machineNames(), Published: c.publishedPorts(), OwnTrust: map[string]map[string]string{}}
	for _, s := range c.Services {
		o.Names = append(o.Names, c.Aliases(s)...)
		for network, e := range s.endpoints() {
			o.Names = append(o.Names, e.Aliases...)
			o.Domains = append(o.Domains, site.Name+"-"+network, c.Name+"_"+network)
		}
		for _, p := range c.processes[s.Name] {
			o.Names = append(o.Names, HostOf(p.Name), site.Name+"-"+p.Name+PodSuffix)
		}
	}
	o.Names = sortedSet(o.Names)
	o.Domains = sortedSet(o.Domains)
	return o
}

// trustStandIn points the variables of a container to files that also have the stand-in's authority.
func (m *Model) trustStandIn(service object, s *Service) {
	if m.Outside == nil {
		return
	}
	environment := object{}
	written, _ := service["environment"].(object)
	maps.Copy(environment, written)
	own := map[string]string{}
	for _, name := range trustVariables {
		file, isSet := m.variableOf(s, name)
		switch {
		case !isSet:
			environment[name] = CommonBundle(s.Name)
		case path.IsAbs(file):
			own[name] = file
			environment[name] = OwnBundle(s.Name, name)
		}
	}
	service["environment"] = environment
	m.Outside.OwnTrust[s.Name] = own
}

// variableOf returns the value that the project or the image gives to a variable of a service.
func (m *Model) variableOf(s *Service, name string) (value string, isSet bool) {
	if written, _ := s.keys["environment"].(object); written[name] != nil {
		return s.Environment[name], true
	}
	for _, pair := range slices.Backward(m.site.Images[s.Name].Env) {
		if value, found := strings.CutPrefix(pair, name+"="); found {
			return value, true
		}
	}
	return "", false
}

// dropMachineDomains keeps the search domains of the engine's machine from a pod. No name in a search
// domain counts as outside, so a company's own hosts would get no answer.
func (m *Model) dropMachineDomains(agent object) {
	if m.Outside != nil && agent["dns_search"] == nil {
		agent["dns_search"] = []string{"."}
	}
}
