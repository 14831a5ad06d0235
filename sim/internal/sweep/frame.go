package sweep

import (
	"encoding/binary"
	"fmt"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CheckFrame checks that a response has the form of the version that its correlation id names.
// It decodes with kmsg alone, because the core has its own codecs for Produce and Fetch. kmsg
// ignores extra bytes, so the decoded response must also encode to the same length.
func CheckFrame(frame []byte) error {
	if len(frame) < 5 {
		return fmt.Errorf("a response has only %d bytes", len(frame))
	}
	key, version, _ := wire.SplitCorrelationID(int32(binary.BigEndian.Uint32(frame)))
	resp, body := kmsg.ResponseForKey(key), frame[4:]
	if resp == nil {
		return fmt.Errorf("a response has the correlation id %x, which no request had", frame[:4])
	}
	if resp.SetVersion(version); resp.IsFlexible() && key != kmsg.ApiVersions.Int16() {
		body = body[1:] // the header's tagged fields
	}
	if err := resp.ReadFrom(body); err != nil {
		return fmt.Errorf("the response to %s v%d does not decode: %w", wire.KeyName(key), version, err)
	}
	if size := len(resp.AppendTo(nil)); size != len(body) {
		return fmt.Errorf("the response to %s v%d has %d bytes, but its fields take %d",
			wire.KeyName(key), version, len(body), size)
	}
	return nil
}
