package redis

import (
	"context"

	"pestle/systems"
	"pestle/systems/internal/secure"
)

var _ systems.LoginChecker = System{}

// CheckLogin implements systems.LoginChecker.
func (System) CheckLogin(ctx context.Context, n systems.Node) error {
	return secure.Node(n).Check(ctx, func(ctx context.Context) error {
		err := withConn(ctx, n, func(c *conn) error {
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
