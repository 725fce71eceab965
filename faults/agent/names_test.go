package agent

import "testing"

func TestWhichNamesAreOutside(t *testing.T) {
	names := Names{Inside: []string{"api", "DB.shop.example"}, Domains: []string{"shop_default", "corp.example.", "."}}
	for name, want := range map[string]bool{
		"api.stripe.com.": true, "shop.example": true, "mycorp.example": true,
		"": false, "api.": false, "unknown.": false, "db.Shop.example.": false, "api.shop_default.": false,
		"unknown.corp.example.": false, "2.0.0.10.in-addr.arpa.": false, "app.localhost.": false,
	} {
		if got := names.IsOutside(name); got != want {
			t.Errorf("%q is outside: %v, want %v", name, got, want)
		}
	}
}
