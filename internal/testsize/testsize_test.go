package testsize

import "testing"

func TestEachSizeIncludesTheSmallerOnes(t *testing.T) {
	for _, c := range []struct{ large, full, want string }{{"", "", "small"}, {"1", "", "large"}, {"", "1", "full"}} {
		t.Setenv(largeVariable, c.large)
		t.Setenv(fullVariable, c.full)
		if got := Pick("small", Choose("large", "full")); got != c.want {
			t.Errorf("the size is %s, want %s", got, c.want)
		}
		ran := false
		t.Run(c.want, func(t *testing.T) {
			Large(t)
			ran = true
		})
		mustRun := c.want != "small" && !testing.Short()
		if ran != mustRun {
			t.Errorf("at the %s size, a large test ran: %t, want %t", c.want, ran, mustRun)
		}
	}
}
