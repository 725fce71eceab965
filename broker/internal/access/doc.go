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
//
// # Permissions
//
//   - publish allows PUB, MPUB, DPUB, PUB_EXT, /pub, /mpub, /publish and /channel/publish. A
//     publish creates its topic.
//   - subscribe allows SUB and /channel/pull, which create their topic and channel, and
//     /channel/answer.
//   - read allows /stats, /cluster, /channel/peek, reading settings, and, on a whole topic, /log.
//   - lookup allows /lookup, /topics, /channels and /nodes. Every other permission includes it.
//   - metrics allows /metrics, /stats and /cluster, for all topics. It shows no message.
//   - admin allows all of the above within its scope, and every change to topics, channels,
//     settings and stored messages.
//   - admin:* allows also /cluster/…, /access, /backup, /config/… and /debug/….
//
// A pattern must match the whole name. Without a channel, a grant covers the topic and all of its
// channels.
//
// The health checks, /info and the files of the admin UI need no credentials. GET /whoami shows
// the caller's name and grants. Statistics and lists leave out the topics and channels that the
// caller may not see; the list of producers needs read:* or metrics. The error for a loop of
// dead-letter topics hides such names too. A channel's own policy is shown whole, with the name of
// its dead-letter topic.
//
// Only the broker and administrators can write dead letters. The headers of a dead letter decide
// where a redrive delivers it. A publish with a header whose name starts with dead-letter-
// therefore needs admin on every topic that those headers name, or on its own topic if they name
// none. Teams can share a dead-letter topic without being able to reach each other's channels. A
// consumer that publishes a dead letter again must remove these headers.
//
// A policy or redrive that has been set keeps working after its author's token is revoked.
//
// # The access file
//
// A certificate entry applies to a client without a token whose TLS certificate has that common
// name and is signed by --tls-root-ca-file. It needs --tls-client-auth-policy require-verify or
// verify-if-given. Without a common name, the first DNS or URI name counts. A wrong token is
// refused; it does not count as anonymous.
//
// expires is optional. # at the start of a word begins a comment. The file may have up to 4 MiB. A
// new file is readable only by its owner, so create it as the broker's user or change its owner.
//
// A node applies a changed file to the next request or connection, and to open connections within
// a second. It disconnects the clients that may no longer consume, requeues their messages, and
// ends a running backup. The same happens when a token or certificate expires.
//
// The file needs no majority and works at every feature level, so whoever can write it is never
// locked out.
//
// A broken file fails closed. A node does not start with a file that is missing, empty or invalid.
// A running node logs the line and the reason, and refuses new clients and requests at once. After
// five seconds it also closes its open connections, and it recovers as soon as the file is valid.
// Meanwhile /readyz and /healthz fail, and /ping does not. Check an edited copy with pestle token
// list, and then rename it into place.
//
// # Refusals
//
// Each TCP error closes the connection.
//
//   - No credentials: E_AUTH_FIRST over TCP, and 401 UNAUTHORIZED over HTTP.
//   - Unknown, revoked or expired token: E_UNAUTHORIZED over TCP, and 401 UNAUTHORIZED over HTTP.
//   - No grant for the request: E_UNAUTHORIZED over TCP, and 403 FORBIDDEN, with the grant that is
//     needed over HTTP.
//   - The auth server answers 401 or 403: E_AUTH_FAILED over TCP, and 401 UNAUTHORIZED over HTTP.
//   - The auth server fails: E_AUTH_FAILED over TCP, and 503 AUTH_FAILED over HTTP.
//   - The node has not caught up with the cluster's rules since its start: E_AUTH_FAILED over TCP,
//     and 503 NOT_READY over HTTP.
//   - The access file is broken: E_AUTH_FAILED over TCP, and 503 ACCESS_FILE_BROKEN over HTTP.
//
// # Rules in the cluster
//
// The command makes a token itself, and sends only its SHA-256 hash.
//
// revoke returns once every node refuses the token. Each node then ends the token's connections
// and HTTP pulls, and requeues their messages. The exit code is 3 if a node has not confirmed, has
// no access control, or if the contacted node's file lists the name too. The revocation is stored
// even then, and list shows which nodes still lack it.
//
// A repeated revoke fails with RULE_NOT_FOUND if no cluster has the name any more. An interrupted
// create may have stored a token that it never printed.
//
// The file's rules always work, and take precedence if both list a client. The cluster's rules
// depend on the node's state:
//
//   - They identify nobody until a node that has just started has caught up with a majority, so a
//     token that was revoked meanwhile never works. Clients wait for up to 5 s.
//   - A running node that loses contact with the majority keeps its last rules, and cannot change
//     them. A token that is revoked elsewhere can still read there.
//   - On a quarantined node, they identify nobody.
//   - While there are any, a node without access control refuses new connections and requests, and
//     is not ready. Only the health checks, /info and /cluster answer. To open the cluster, give
//     the node an access file with "anonymous admin:*".
//
// Whoever has admin:* can create any token, also one that outlives their own. Anonymous clients
// can never use /access. The rules may take 1 MiB, which is about 10,000 tokens with a few grants
// each; an expired token counts until it is revoked. To change a token's grants, create a new
// token and revoke the old one. A restored backup has the rules of its time.
//
// To move a token from the file to the cluster, post its name and hash to /access, which is safe
// to repeat, and then remove its line.
//
// # NSQ's auth server
//
// The address is a URL, or host:port for http://host:port/auth. Several servers are tried in turn,
// from a random one. --tls-root-ca-file, if given, verifies an HTTPS server, and is reloaded when
// it changes. The request has remote_ip, tls, secret and common_name in its query or, with
// --auth-http-request-method post, as a JSON object of lists. The server answers:
//
//	{"ttl": 3600, "identity": "shop", "authorizations": [{"topic": "^orders$", "channels": [".*"], "permissions": ["publish", "subscribe"]}]}
//
// As in nsqd, these patterns are regular expressions that may match any part of a name, and a
// publish needs a channel pattern that matches the empty string. The differences from nsqd are:
//
//   - HTTP is protected too, because it can read and delete messages. A secret from the auth
//     server works there for publishes and lookups. Without an access file, anonymous HTTP clients
//     have metrics, and nobody can administer. With an auth server, the anonymous line applies
//     only to HTTP, so anonymous admin:* gives nsqd's behaviour.
//   - The broker asks again about every open connection when the TTL has passed, and disconnects a
//     consumer that is no longer authorized. The old answer holds until the new one arrives. If
//     the server fails, subscriptions, waiting pulls and the leases of HTTP workers continue. The
//     next publish or SUB gets E_AUTH_FAILED, and a new HTTP request, also an answer, gets 503.
//   - common_name is sent only for a verified certificate, and redirects are not followed.
//   - Clients with the same secret, address and certificate share one answer until its TTL has
//     passed.
//   - At most 16 requests go to one server at a time. A secret may have up to 16 KiB, and an
//     answer up to 1 MiB.
//
// # The audit log
//
// Backups, profiles and failed requests are audited too, with or without access control.
//
//	level=INFO msg=audit who=token:ops from=10.0.0.7:51234 action="POST /channel/policy?topic=orders&channel=billing" result=ok body="{\"max_attempts\": 3}"
//
// result is ok, aborted, or the status and error code. A change whose result is a 503 may still
// take effect. The URL and the body are cut after 1 KiB each. Secrets are never logged.
//
// Refusals are logged as access refused, at most 10 in 10 seconds. The field not_logged counts
// those that were left out, and pestle_access_refused_total counts all.
//
// # Requests from browsers
//
// The broker, pestle lookupd and the admin UI apply the same rules to every route.
//
// A request that another site has caused gets 403 CROSS_SITE, whatever its method. The browser
// reveals that in Sec-Fetch-Site, Origin or Referer, which programs such as curl do not send. Only
// a link to a page of the admin UI is followed. Responses also forbid browsers to load them as a
// script, an image or a frame of another site.
//
// A request without credentials must name a host that no other site can own. The server's own
// names are its host name, --broadcast-address, the host of a listen address or of its entry in
// --cluster, and over HTTPS the names in its certificate.
//
// Any other name gets 403 UNKNOWN_HOST. With access control, such a name works with a token or a
// client certificate, and for the health checks. Other requests for it get 401, whatever the
// anonymous line grants.
//
// The TCP and peer ports close a connection that starts with an HTTP request, and execute nothing
// of its body.
package access
