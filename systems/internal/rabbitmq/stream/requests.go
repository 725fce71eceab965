package stream

import (
	"context"
	"errors"
	"net"
	"strconv"
)

// exists is the response code for creating a stream that already exists.
const exists Code = 5

// Create creates a stream with the given number of replicas. It succeeds if the stream
// already exists.
func (c *Conn) Create(ctx context.Context, stream string, copies int) error {
	_, err := c.request(ctx, create, func(f frame) frame {
		return f.text(stream).properties("initial-cluster-size", strconv.Itoa(copies))
	})
	if errors.Is(err, exists) {
		return nil
	}
	return err
}

// Copies returns the advertised addresses of a stream's reachable replicas. The first is
// the leader's address, or "" if there is no leader.
func (c *Conn) Copies(ctx context.Context, stream string) (addresses []string, err error) {
	f, err := c.await(ctx, metadata, func(number uint64) frame { return newFrame(metadata).u32(uint32(number)).u32(1).text(stream) })
	if err != nil {
		return nil, err
	}
	nodes := map[uint16]string{}
	for range f.u32() {
		reference, host, port := f.u16(), f.text(), f.u32()
		if f.bad {
			return nil, errShort
		}
		nodes[reference] = net.JoinHostPort(host, strconv.Itoa(int(port)))
	}
	f.u32() // skip the stream count, which is 1
	f.text()
	if code := Code(f.u16()); code != ok {
		return nil, code
	}
	addresses = append(addresses, nodes[f.u16()])
	for range f.u32() {
		if f.bad {
			break
		}
		if address := nodes[f.u16()]; address != "" {
			addresses = append(addresses, address)
		}
	}
	return addresses, f.err()
}

// Store saves a consumer group's offset at the stream's leader. The protocol has no
// response to this command.
func (c *Conn) Store(stream, group string, offset uint64) error {
	return c.write(newFrame(storeOffset).text(group).text(stream).u64(offset))
}

// Stored returns a group's last stored offset. The error is NoOffset if none was stored.
func (c *Conn) Stored(ctx context.Context, stream, group string) (offset uint64, err error) {
	f, err := c.request(ctx, queryOffset, func(f frame) frame { return f.text(group).text(stream) })
	return f.u64(), err
}
