package scoreboard

import (
	"encoding/json"
	"os/exec"
)

// Client is a client library with the program that uses it.
type Client struct {
	Name     string
	Version  string
	Command  *exec.Cmd
	Settings []Settings
}

// Settings are how an application configures its producer.
type Settings struct {
	Name     string          // defaults, or safe
	Producer json.RawMessage // in the words of the library; nothing else is set
	Careful  bool            // see Task
	Says     string          // the page of the client's documentation that names them
	Words    string          // what they mean, for a reader of the results
}

const (
	defaults   = "defaults"
	safe       = "safe"
	safeInTurn = "safe, in turn" // for a client whose settings are safe only if records of a key take turns
)

// settings has the settings of all clients. A client whose defaults are what its documentation calls
// safe has one row.
var settings = map[string][]Settings{
	"Java": {{
		Name: safe, Producer: none, Says: "https://kafka.apache.org/documentation/#producerconfigs_enable.idempotence",
		Words: "the defaults: `acks=all`, `enable.idempotence=true`",
	}},
	"franz-go": {{
		Name: safe, Producer: none, Says: "https://github.com/twmb/franz-go/blob/master/docs/producing-and-consuming.md#record-reliability",
		Words: "the defaults: all acks, idempotent, unlimited retries",
	}},
	"librdkafka": {{
		Name: defaults, Producer: none, Says: "https://github.com/confluentinc/librdkafka/blob/master/CONFIGURATION.md",
		Words: "`acks=all`, not idempotent",
	}, {
		Name: safe, Producer: json.RawMessage(`{"enable.idempotence": true}`),
		Says:  "https://github.com/confluentinc/librdkafka/blob/master/INTRODUCTION.md#idempotent-producer",
		Words: "`enable.idempotence=true`",
	}},
	"sarama": {{
		Name: defaults, Producer: none, Says: "https://pkg.go.dev/github.com/IBM/sarama#Config",
		Words: "`RequiredAcks=WaitForLocal`, 3 retries, 100 ms apart",
	}, {
		Name:     safe,
		Producer: json.RawMessage(`{"Producer": {"Idempotent": true, "RequiredAcks": -1}, "Net": {"MaxOpenRequests": 1}}`),
		Says:     "https://pkg.go.dev/github.com/IBM/sarama#Config",
		Words:    "`Idempotent=true`, `RequiredAcks=WaitForAll`, `MaxOpenRequests=1`",
	}},
	"kafka-go": {{
		Name: defaults, Producer: none, Says: "https://pkg.go.dev/github.com/segmentio/kafka-go#Writer",
		Words: "`RequiredAcks=RequireNone`: the producer waits for no response. The consumer calls `ReadMessage`",
	}, {
		Name: safe, Producer: json.RawMessage(`{"RequiredAcks": "all"}`), Careful: true,
		Says:  "https://pkg.go.dev/github.com/segmentio/kafka-go#Writer",
		Words: "`RequiredAcks=RequireAll`; the library has no idempotent producer. The consumer calls `FetchMessage` and `CommitMessages`",
	}},
	"kafkajs": {{
		Name: defaults, Producer: none, Says: "https://kafka.js.org/docs/producing",
		Words: "`acks=-1`, not idempotent, any number of requests in flight, 5 retries",
	}, {
		Name: safe, Producer: json.RawMessage(`{"idempotent": true, "maxInFlightRequests": 1}`),
		Says:  "https://kafka.js.org/docs/transactions",
		Words: "`idempotent: true`, `maxInFlightRequests: 1`",
	}, {
		Name: safeInTurn, Producer: json.RawMessage(`{"idempotent": true, "maxInFlightRequests": 1}`), Careful: true,
		Says:  "https://kafka.js.org/docs/producing",
		Words: "the same, and the program awaits `send` before it sends the next record of a key, as all examples do",
	}},
	"aiokafka": {{
		Name: defaults, Producer: none, Says: "https://aiokafka.readthedocs.io/en/stable/producer.html#retries-and-message-acknowledgement",
		Words: "`acks=1`, not idempotent",
	}, {
		Name: safe, Producer: json.RawMessage(`{"enable_idempotence": true}`),
		Says:  "https://aiokafka.readthedocs.io/en/stable/producer.html#idempotent-produce",
		Words: "`enable_idempotence=True`",
	}},
}

var none = json.RawMessage(`{}`)

// NewClient is a client that there are settings for.
func NewClient(name, version string, command *exec.Cmd) Client {
	return Client{name, version, command, settings[name]}
}
