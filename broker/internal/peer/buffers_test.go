package peer

import (
	"bytes"
	"testing"
)

func TestABufferHasRoomWhateverWasReturned(t *testing.T) {
	sizes := []int{0, 1, minPooled - 1, minPooled, minPooled + 1, 3 * minPooled, maxPooled, maxPooled + 1}
	for _, size := range sizes {
		returnBuffer(make([]byte, size))
	}
	for _, size := range sizes {
		buffer := takeBuffer(size)
		if len(buffer) != 0 {
			t.Errorf("a buffer for %d bytes starts with %d", size, len(buffer))
		}
		if cap(buffer) < size || cap(buffer) > 2*size {
			t.Errorf("a buffer for %d bytes has room for %d", size, cap(buffer))
		}
	}
}

func TestOnlyRecycledFramesAreOverwritten(t *testing.T) {
	content := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, minPooled+i) }
	kept := map[int]*Frame{}
	for i := range 20 {
		data, err := readFrame(bytes.NewReader(appendFrame(nil, content(i))), MaxFrame)
		if err != nil {
			t.Fatal(err)
		}
		frame := &Frame{Data: data}
		if i%2 == 0 {
			kept[i] = frame
			continue
		}
		frame.Recycle()
		frame.Recycle() // must not give the buffer to two frames
	}
	for i, frame := range kept {
		if !bytes.Equal(frame.Data, content(i)) {
			t.Errorf("frame %d has changed", i)
		}
	}
}
