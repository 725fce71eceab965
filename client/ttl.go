package client

import (
	"runtime"
	"sync"
	"unsafe"
)

// A delivery has its TTL among its headers, and a publish takes a TTL from that header. Forwarding
// a delivery's headers must not make the output expire, though. A map of strings has no room for a
// mark, so a delivered value is known by the address of its bytes.

// deliveredTTLs holds those addresses, until nothing else refers to the bytes.
var deliveredTTLs sync.Map

// ownAllocation is a size at which the runtime does not combine objects, so that their finalizers run.
const ownAllocation = 16

// markDelivered returns a text for which isDelivered is true.
func markDelivered(value []byte) string {
	text := make([]byte, max(len(value), ownAllocation))
	copy(text, value)
	deliveredTTLs.Store(addressOf(&text[0]), nil)
	runtime.SetFinalizer(&text[0], func(first *byte) { deliveredTTLs.Delete(addressOf(first)) })
	return unsafe.String(&text[0], len(value))
}

func isDelivered(value string) bool {
	_, found := deliveredTTLs.Load(addressOf(unsafe.StringData(value)))
	return found
}

func addressOf(b *byte) uintptr { return uintptr(unsafe.Pointer(b)) }
