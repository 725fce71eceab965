// Package access decides who a broker's client is and what it may do. It owns the access
// file, tokens, the client of NSQ's AUTH hook, the check for cross-site requests and the
// audit line. It does not know the broker's commands or routes, and never logs or stores a
// secret.
//
//	guard, err := access.NewGuard(access.Config{File: "access.list", Log: log})
//	if err != nil {
//		return err
//	}
//	go guard.Watch(stopped)
//	who, err := guard.Identify(ctx, access.Credentials{Secret: token})
//	if err == nil && who.May(access.Publish, "orders", "") {
//		// store the message
//	}
package access
