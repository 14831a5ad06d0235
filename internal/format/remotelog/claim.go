package remotelog

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
)

// ClaimPrefix begins the keys of the claims of all clusters that have this cluster id and this id
// of __remote_log_metadata.
func ClaimPrefix(l Layout, clusterID string, metadataTopicID [16]byte) string {
	return l.MarkerKey(clusterID) + ".claims/" + hex.EncodeToString(metadataTopicID[:]) + "/"
}

// Claimant is the broker process that writes a claim.
type Claimant struct {
	Broker      int32
	Incarnation [16]byte
}

// Key returns the key of the process's claim.
func (c Claimant) Key(prefix string) string {
	return fmt.Sprintf("%s%d-%x", prefix, c.Broker, c.Incarnation)
}

// ParseClaimKey returns false for a key that Claimant.Key does not return.
func ParseClaimKey(prefix, key string) (c Claimant, ok bool) {
	digits, encoded, _ := strings.Cut(strings.TrimPrefix(key, prefix), "-")
	broker, _ := strconv.ParseInt(digits, 10, 32)
	incarnation, _ := hex.DecodeString(encoded)
	c.Broker = int32(broker)
	copy(c.Incarnation[:], incarnation)
	return c, c.Key(prefix) == key
}

// Claim is the content of the object with which a broker process shows that it uses the store.
type Claim struct {
	Offset  int64 // the end of the writer's metadata image, in which it was registered
	Renewal int64 // counts the writes of the process
	WaitMs  int64 // a claim that stays unchanged for this time has no live writer
	// Heartbeats counts the responses in which a controller has called the process unfenced.
	Heartbeats int64
}

// MaxClaimSize bounds a claim, with the lines that later versions may add before the checksum.
const MaxClaimSize = 512

const (
	claimFormat    = "metadata.offset=%d\nrenewal=%d\nwait.ms=%d\nheartbeats=%d\n"
	checksumFormat = "crc32=%08x\n"
	checksumSize   = len("crc32=12345678\n")
)

// Marshal returns the claim as lines of text.
func (c Claim) Marshal() []byte {
	b := fmt.Appendf(nil, claimFormat, c.Offset, c.Renewal, c.WaitMs, c.Heartbeats)
	return fmt.Appendf(b, checksumFormat, crc32.ChecksumIEEE(b))
}

// ParseClaim returns false for a corrupt claim.
func ParseClaim(b []byte) (c Claim, ok bool) {
	body := b[:max(len(b)-checksumSize, 0)]
	if !bytes.Equal(b[len(body):], fmt.Appendf(nil, checksumFormat, crc32.ChecksumIEEE(body))) {
		return c, false
	}
	_, err := fmt.Sscanf(string(body), claimFormat, &c.Offset, &c.Renewal, &c.WaitMs, &c.Heartbeats)
	return c, err == nil && c.Offset >= 0 && c.WaitMs >= 0
}
