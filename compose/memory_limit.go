package compose

import (
	"context"

	"github.com/docker/docker/api/types/container"
)

// MemoryLimit returns the limit that the project gives to a broker's container, in bytes, or 0.
func (h *projectHost) MemoryLimit(broker string) int64 {
	p, err := h.pod(broker)
	if err != nil {
		return 0
	}
	return p.limits.Memory
}

// SetMemoryLimit changes that limit. Below the project's own, the container gets no swap, which would only
// delay its end.
func (h *projectHost) SetMemoryLimit(ctx context.Context, broker string, bytes int64) error {
	p, err := h.pod(broker)
	if err != nil {
		return err
	}
	limits := container.Resources{Memory: bytes, MemorySwap: bytes, MemoryReservation: min(p.limits.MemoryReservation, bytes)}
	if bytes == p.limits.Memory {
		limits.MemorySwap = p.limits.MemorySwap
	}
	return h.update(ctx, broker, limits)
}
