package api

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// FetchSnapshot (key 59), versions 0 and 1: a piece of a metadata snapshot (KIP-630).
func (k *call) fetchSnapshot() {
	k.server.Quorum.HandleFetchSnapshot(k.req.Body.(*kmsg.FetchSnapshotRequest), replyTo[*kmsg.FetchSnapshotResponse](k))
}

func fetchSnapshotAPI() descriptor {
	return descriptor{
		handle: (*call).fetchSnapshot,
		needs:  isAmongBrokers,
		refuse: refusing(func(
			_ *kmsg.FetchSnapshotRequest, resp *kmsg.FetchSnapshotResponse, err *kerr.Error,
		) {
			resp.ErrorCode = err.Code
		}),
		atStart: onControllerListener,
	}
}
