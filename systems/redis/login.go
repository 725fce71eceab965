package redis

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"pestle/systems"
	"pestle/systems/internal/secure"
)

var _ systems.LoginChecker = System{}

// CheckLogin implements systems.LoginChecker.
func (System) CheckLogin(ctx context.Context, n systems.Node) error {
	return secure.Node(n).Check(ctx, func(ctx context.Context) error {
		err := withClient(n, func(c *redis.Client) error {
			_, err := roleOf(ctx, c)
			return err
		})
		switch {
		case hasCode(err, "NOPERM"):
			return secure.Rejected(err, "Give the user +@stream +@connection +@transaction +info.")
		case hasCode(err, "NOAUTH", "WRONGPASS", "DENIED", "AUTH"):
			return secure.Rejected(err, "")
		}
		return err
	})
}

// hasCode reports whether err is a server's error that starts with one of the codes.
func hasCode(err error, codes ...string) bool {
	return slices.ContainsFunc(codes, func(code string) bool { return redis.HasErrorPrefix(err, code) })
}
