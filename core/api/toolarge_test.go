package api_test

import (
	"testing"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRequestBeyondADecodingLimitBlocksNoLaterOne(t *testing.T) {
	x := start(t, 1).client()
	tooLarge := func(key kmsg.Key) kmsg.Request {
		api, _ := wire.Lookup(int16(key))
		req, _ := tooLargeRequest(api, nil)
		return req
	}
	resp := ask[*kmsg.ListGroupsResponse](x, tooLarge(kmsg.ListGroups))
	if x.code("ListGroups", resp.ErrorCode, kerr.InvalidRequest); !x.isServed() {
		t.Error("the next request gets no response")
	}
	x = x.client()
	x.send(tooLarge(kmsg.DescribeGroups)) // its response has no top-level error code
	x.expectClosed()
}
