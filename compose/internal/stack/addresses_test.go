package stack

import (
	"reflect"
	"testing"
)

func TestTheEngineHandsOutNoFixedAddress(t *testing.T) {
	const subnet = "10.5.0.0/24"
	for name, c := range map[string]struct {
		fixed       []string
		given, want addressPool
	}{
		"the first addresses": {[]string{"10.5.0.2", "10.5.0.3"}, addressPool{Subnet: subnet}, addressPool{Subnet: subnet, Gateway: "10.5.0.1", Range: "10.5.0.128/25"}},
		"both halves":         {[]string{"10.5.0.2", "10.5.0.200"}, addressPool{Subnet: subnet, Gateway: "10.5.0.254"}, addressPool{Subnet: subnet, Gateway: "10.5.0.254", Range: "10.5.0.128/26"}},
		"outside the range":   {[]string{"10.5.0.2"}, addressPool{Subnet: subnet, Range: "10.5.0.64/26"}, addressPool{Subnet: subnet, Range: "10.5.0.64/26"}},
		"inside the range":    {[]string{"10.5.0.100"}, addressPool{Subnet: subnet, Range: "10.5.0.64/26"}, addressPool{Subnet: subnet, Gateway: "10.5.0.65", Range: "10.5.0.64/27"}},
		"IPv6":                {[]string{"10.5.0.2"}, addressPool{Subnet: "fd00::/64"}, addressPool{Subnet: "fd00::/64"}},
	} {
		var project Copy
		for _, address := range c.fixed {
			project.Selected = append(project.Selected, &Service{Networks: map[string]Endpoint{"net": {Address: address}}})
		}
		if got := project.reserveAddresses("net", []addressPool{c.given})[0]; !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAFixedAddressIsKeptOnlyIfSomethingNamesIt(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "conf/proxy.conf", "upstream 10.5.0.2:80")
	write(t, dir, "compose.yaml", "ipv4_address: 10.5.0.2")
	for keys, want := range map[string]bool{
		`"user": "1"`:                         false,
		`"environment": {"PEER": "10.5.0.2"}`: true,
		binds("DIR/conf/proxy.conf", "/c"):    true,
		binds("DIR/conf", "/c"):               true,
		binds("DIR/compose.yaml", "/c"):       false,
	} {
		m := rewritten(t, dir, keys+`, "networks": {"default": {"ipv4_address": "10.5.0.2"}}`)
		if m.keepsAddresses != want {
			t.Errorf("%s: got %t", keys, m.keepsAddresses)
		}
	}
}
