package serve

import (
	"bytes"
	"flag"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/internal/kafka/transient"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var errorSeeds = flag.Uint64("error-seeds", 150, "collect the brokers' errors in this many seeds")

// notTransient has the errors that brokers return and package transient omits, by reason. An entry
// is an error of any API, or API/error.
var notTransient = map[string]string{
	"an ACL denies the request": `CLUSTER_AUTHORIZATION_FAILED GROUP_AUTHORIZATION_FAILED
		TOPIC_AUTHORIZATION_FAILED TRANSACTIONAL_ID_AUTHORIZATION_FAILED`,
	"the request or the client's configuration is wrong": `CORRUPT_MESSAGE INCONSISTENT_CLUSTER_ID
		INCONSISTENT_GROUP_PROTOCOL INVALID_GROUP_ID INVALID_RECORD INVALID_REGULAR_EXPRESSION
		INVALID_REQUEST INVALID_REQUIRED_ACKS INVALID_SESSION_TIMEOUT INVALID_TIMESTAMP
		INVALID_TOPIC_EXCEPTION INVALID_TRANSACTION_TIMEOUT MESSAGE_TOO_LARGE
		OFFSET_METADATA_TOO_LARGE RECORD_LIST_TOO_LARGE UNSUPPORTED_ASSIGNOR UNSUPPORTED_VERSION`,
	"another instance has the client's identity, which is fatal by design": `FENCED_INSTANCE_ID
		PRODUCER_FENCED UNRELEASED_INSTANCE_ID`,
	"the coordinator has ended the transaction or forgotten its producer": `INVALID_PRODUCER_EPOCH
		INVALID_PRODUCER_ID_MAPPING INVALID_TXN_STATE TRANSACTION_ABORTABLE`,
	"a false claim makes a correct client lose or repeat records": `INVALID_RECORD_STATE
		OFFSET_OUT_OF_RANGE OUT_OF_ORDER_SEQUENCE_NUMBER`,
	"evict-member makes the claim true":       "UNKNOWN_MEMBER_ID",
	"the group is deleted or of another type": "GROUP_ID_NOT_FOUND",
	"every new classic member gets it":        "JoinGroup/MEMBER_ID_REQUIRED",
	"another partition has failed":            "AddPartitionsToTxn/OPERATION_NOT_ATTEMPTED",
	"only version 0 has it":                   "Metadata/REPLICA_NOT_AVAILABLE",
	"Kafka calls it NOT_LEADER_OR_FOLLOWER":   "FENCED_STATE_EPOCH",
}

// apiError is an error in the responses of an API.
type apiError struct {
	api  kmsg.Key
	name string
}

func (e apiError) String() string { return e.api.Name() + "/" + e.name }

func (e apiError) isInTable() bool {
	return slices.ContainsFunc(transient.Of(e.api), func(t transient.Error) bool {
		return t.Name == e.name
	})
}

func (e apiError) isExcluded() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(notTransient)), func(list string) bool {
		names := strings.Fields(list)
		return slices.Contains(names, e.name) || slices.Contains(names, e.String())
	})
}

// eachCode visits the error codes at all levels of a response.
func eachCode(v reflect.Value, visit func(code int16)) {
	for i := range v.NumField() {
		switch field := v.Field(i); {
		case field.Kind() == reflect.Int16:
			if strings.HasSuffix(v.Type().Field(i).Name, "ErrorCode") && field.Int() != 0 {
				visit(int16(field.Int()))
			}
		case field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct:
			for j := range field.Len() {
				eachCode(field.Index(j), visit)
			}
		}
	}
}

// errorsOfSeed returns the errors that the clients of a default seed get. The APIs without an entry
// in the table set up connections or administer the cluster, and are left out.
func errorsOfSeed(seed uint64) map[apiError]bool {
	plan, apis, found := schedule.Variant{}.Draw(seed), transient.APIs(), map[apiError]bool{}
	tap := func(e *trace.Entry, frame []byte) {
		if e.Kind != trace.Arrived || !strings.Contains(e.Note, " response ") ||
			run.HostName(&plan.Options, e.Node) == schedule.NodeName(e.Node) {
			return
		}
		msg, _ := wire.DecodeResponse(bytes.Clone(frame))
		if resp, ok := msg.(*wire.Response); ok && slices.Contains(apis, kmsg.Key(resp.Key)) {
			eachCode(reflect.ValueOf(resp.Body).Elem(), func(code int16) {
				found[apiError{kmsg.Key(resp.Key), errorreply.ErrorName(code)}] = true
			})
		}
	}
	run.Run(plan, run.RunOptions{
		Unchecked: true, Messages: true, Frame: tap, Trace: trace.TracerFunc(func(*trace.Entry) {}),
	})
	return found
}

func TestEveryErrorOfTheCoreIsTransientOrHasAReason(t *testing.T) {
	seen := map[apiError]bool{}
	for seed := uint64(1); seed <= *errorSeeds; seed++ {
		for e := range errorsOfSeed(seed) {
			if !seen[e] && !e.isInTable() && !e.isExcluded() {
				t.Errorf("seed %d: %s is neither in package transient nor in notTransient",
					seed, e)
			}
			seen[e] = true
		}
	}
	if moved := (apiError{kmsg.OffsetFetch, "NOT_COORDINATOR"}); !seen[moved] || len(seen) < 100 {
		t.Errorf("the seeds show too little: %d errors, and %s: %v", len(seen), moved, seen[moved])
	}
}

func TestNoTransientErrorIsExcluded(t *testing.T) {
	for _, api := range transient.APIs() {
		for _, e := range transient.Of(api) {
			if e := (apiError{api, e.Name}); e.isExcluded() {
				t.Errorf("%s is in the table and in notTransient", e)
			}
		}
	}
}
