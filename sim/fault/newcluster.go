package fault

import (
	"fmt"

	"github.com/lockstep/lockstep/sim/client"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// useNewCluster sets quotas in a cluster that was formatted by mistake, while the surviving voter
// is down. The new metadata log can then outgrow the survivor's, and only its origin shows that
// it is another log. No client would make it grow, because clients stop when the metadata forks.
func (p *procedure) useNewCluster(oldEnd int64) {
	const maxQuotas = 1000 // bounds the cost of a run
	req := kmsg.NewPtrAlterClientQuotasRequest()
	for i := range min(oldEnd+1, maxQuotas) {
		id := fmt.Sprintf("unused-%d", i)
		req.Entries = append(req.Entries, kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &id}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1e6}},
		})
	}
	survivorStarts := p.world.Now().Add(p.left())
	p.callOperator()
	p.operator.Ask(client.Wish{
		Req:  req,
		Over: func() bool { return p.world.Now() >= survivorStarts },
		Code: func(resp kmsg.Response) int16 {
			return resp.(*kmsg.AlterClientQuotasResponse).Entries[0].ErrorCode
		},
	})
}
