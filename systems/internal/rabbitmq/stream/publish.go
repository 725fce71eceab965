package stream

import "context"

// Publisher sends messages to one stream.
type Publisher struct {
	conn *Conn
	id   uint8
}

// Publisher returns the connection's publisher for a stream, and declares it on first use.
func (c *Conn) Publisher(ctx context.Context, stream string) (Publisher, error) {
	c.declaring.Lock()
	defer c.declaring.Unlock()
	p, made := c.publishers[stream]
	if made {
		return p, nil
	}
	p = Publisher{c, uint8(len(c.publishers))}
	_, err := c.request(ctx, declarePublisher, func(f frame) frame { return f.u8(p.id).text("").text(stream) })
	if err == nil {
		c.publishers[stream] = p
	}
	return p, err
}

// Publish sends a message and waits until the node confirms that a majority of replicas
// have it. After an error the outcome is unknown, unless the error is a Code whose
// NotStored is true.
func (p Publisher) Publish(ctx context.Context, message []byte) error {
	f, err := p.conn.await(ctx, publish, func(number uint64) frame {
		return newFrame(publish).u8(p.id).u32(1).u64(number).bytes(message)
	})
	if err != nil {
		return err
	}
	if code := Code(f.u16()); code != ok {
		return code
	}
	return nil
}
