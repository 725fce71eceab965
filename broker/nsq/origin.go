package nsq

import "encoding/binary"

// Origin says where a delivered message comes from. With CapOrigin, it follows the message's ID:
//
//	partition, 4 bytes · offset, 8 bytes · flags, 1 byte
type Origin struct {
	Partition int // -1 if the partition is so new that the node does not know its number
	Offset    uint64
	Ordered   bool // the channel is ordered
}

// OriginSize is the size of an encoded Origin, in bytes.
const OriginSize = 4 + 8 + 1

const orderedFlag = 1

// AppendOrigin appends the start of a message frame's body for a consumer with CapOrigin.
func AppendOrigin(dst []byte, o Origin) []byte {
	dst = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(dst, uint32(o.Partition)), o.Offset)
	if o.Ordered {
		return append(dst, orderedFlag)
	}
	return append(dst, 0)
}

func parseOrigin(in [OriginSize]byte) Origin {
	return Origin{int(int32(binary.BigEndian.Uint32(in[:]))), binary.BigEndian.Uint64(in[4:]), in[OriginSize-1]&orderedFlag != 0}
}
