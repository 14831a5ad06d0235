package api_test

import (
	"encoding/binary"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func numberedMarkers(brokerEpoch, number uint64) kmsg.Request {
	req := kmsg.NewPtrWriteTxnMarkersRequest()
	req.Version = 1
	tag := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, 1), brokerEpoch)
	req.UnknownTags.Set(0x4c62, binary.BigEndian.AppendUint64(tag, number))
	return req
}

func TestMarkersOnAConnectionThatTheirSenderHasGivenUpAreDropped(t *testing.T) {
	c := start(t, 1)
	old, current := c.client(), c.client()
	resp := ask[*kmsg.WriteTxnMarkersResponse](current, numberedMarkers(7, 2))
	if resp.UnknownTags.Len() != 1 {
		t.Error("the response does not say that the number was checked")
	}
	old.send(numberedMarkers(7, 1))
	old.expectClosed()
	ask[*kmsg.WriteTxnMarkersResponse](current, numberedMarkers(7, 3))
	ask[*kmsg.WriteTxnMarkersResponse](c.client(), numberedMarkers(8, 1)) // a new process
}
