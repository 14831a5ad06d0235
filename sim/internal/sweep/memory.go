package sweep

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// memory is what earlier responses have given the client: ids and epochs that later requests need.
type memory struct {
	members       map[string]member // by scratch group
	producerID    int64
	producerEpoch int64
	sequences     map[int32]int32 // of the transactional producer, by partition of stableTopic
	shareEpoch    int32           // of the next request in the share session
	instance      [16]byte        // for telemetry
	subscription  int32
}

type member struct {
	id    string
	epoch int64 // or generation
}

func newMemory() memory {
	return memory{members: map[string]member{}, producerID: 1 << 40, sequences: map[int32]int32{}}
}

// value is draw.value for the fields that repeat a response.
func (m *memory) value(d *draw, name string) any {
	me, joined := m.members[d.group]
	switch name {
	case "MemberID":
		return me.id
	case "Generation", "MemberEpoch":
		if joined {
			return me.epoch
		}
	case "ProducerID":
		return m.producerID
	case "ProducerEpoch":
		return m.producerEpoch
	case "ShareSessionEpoch":
		return m.shareEpoch
	case "ClientInstanceID":
		return m.instance
	case "SubscriptionID":
		return m.subscription
	}
	return nil
}

func (m *memory) learn(r *Request, resp kmsg.Response) {
	v := reflect.ValueOf(resp).Elem()
	code := codeOf(v)
	if isScratch(r.group) {
		m.learnMember(r.group, v, code)
	}
	switch resp := resp.(type) {
	case *kmsg.InitProducerIDResponse:
		if code == 0 && text(r.Body.(*kmsg.InitProducerIDRequest).TransactionalID) == transactional {
			m.learnProducer(resp.ProducerID, resp.ProducerEpoch)
		}
	case *kmsg.EndTxnResponse:
		if code == 0 && resp.Version >= 5 {
			m.learnProducer(resp.ProducerID, resp.ProducerEpoch)
		}
	case *kmsg.ShareFetchResponse, *kmsg.ShareAcknowledgeResponse:
		if m.shareEpoch++; code != 0 {
			m.shareEpoch = 0
		}
	case *kmsg.GetTelemetrySubscriptionsResponse:
		m.instance, m.subscription = resp.ClientInstanceID, resp.SubscriptionID
	}
}

func (m *memory) learnProducer(id int64, epoch int16) {
	m.producerID, m.producerEpoch = id, int64(epoch)
	clear(m.sequences)
}

func (m *memory) learnMember(group string, resp reflect.Value, code int16) {
	id, epoch := fieldOf(resp, "MemberID"), fieldOf(resp, "Generation", "MemberEpoch")
	switch code {
	case kerr.UnknownMemberID.Code, kerr.FencedMemberEpoch.Code, kerr.GroupIDNotFound.Code:
		delete(m.members, group)
	case 0, kerr.MemberIDRequired.Code:
		switch {
		case !id.IsValid() || !epoch.IsValid():
		case code == 0 && epoch.Int() < 0:
			delete(m.members, group) // it has left
		case stringOf(id) != "":
			m.members[group] = member{stringOf(id), epoch.Int()}
		}
	}
}
