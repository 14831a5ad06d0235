package serve

import (
	"strings"
	"testing"
)

func TestClientFaultsThatCannotWorkAreRejected(t *testing.T) {
	api := control(t, startWith(t, 0))
	api.ask("POST", "/faults", `{"kind":"lose-response","api":"EndTxn","label":"x"}`)
	for _, c := range [][3]string{
		{"/faults", `"kind":"stall-client"`, "needs a client id"},
		{"/faults", `"kind":"cut-client","client":"a","api":"Fetch"`, "takes no api"},
		{"/faults", `"kind":"kill","target":"n1","client":"a"`, "takes no client"},
		{"/faults", `"kind":"lose-response"`, "needs an api"},
		{"/faults", `"kind":"lose-response","api":"Vote"`, "not an API of Kafka's brokers"},
		{"/faults", `"kind":"lose-response","api":"EndTxn","topic":"t"`, "name no topic"},
		{"/faults", `"kind":"lose-response","api":"EndTxn","count":-2`, "count is -2"},
		{"/faults", `"kind":"lose-response","api":"EndTxn","label":"x"`, "exists already"},
		{"/faults", `"kind":"delay-request","api":"Fetch"`, "needs a delay"},
		{"/faults", `"kind":"throttle-request","api":"Fetch"`, "needs a delay from 1ms"},
		{"/faults", `"kind":"throttle-request","api":"Fetch","delay":"600h"`, "needs a delay from"},
		{"/faults", `"kind":"evict-member","api":"Fetch"`, "checks a group's member"},
		{"/faults", `"kind":"hide-leader","api":"Fetch"`, "changes only Metadata"},
		{"/faults", `"kind":"hide-topic","delay":"1s"`, "takes no delay"},
		{"/faults", `"kind":"fail-request","api":"Fetch"`, "needs an error"},
		{"/faults", `"kind":"fail-request","api":"Fetch","error":"0"`, "not the name or code"},
		{"/faults", `"kind":"fail-request","api":"Fetch","error":"999"`, "not the name or code"},
		{"/faults", `"kind":"fail-request","api":"AlterReplicaLogDirs","error":"7"`,
			"no error code"},
		{"/faults", `"kind":"fail-request","api":"ApiVersions","error":"35"`, "cannot be injected"},
		{"/wait", `"for":"hits","fault":"y"`, "has the label"},
		{"/wait", `"for":"hits","fault":"x","count":2`, "its count is 1"},
		{"/wait", `"for":"hits","fault":"x","timeout":"1ms"`, "x has 0 of 1 hits"},
	} {
		api.ask("POST", c[0], "{"+c[1]+"}")
		if api.status == 200 || !strings.Contains(api.body, c[2]) {
			t.Errorf("%s: %d %s, want %q", c[1], api.status, api.body, c[2])
		}
	}
}
