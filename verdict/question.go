// Package verdict answers what people ask of a configuration: what is lost, and for how long does
// nothing work, when a broker dies, a disk, a rack, or all power?
//
// Read makes a Setup of configuration files, a Plan says which runs answer the question, and Play
// does one of them. The package has no command line, reads no files and starts nothing in parallel,
// so that a browser can do one run after the other.
//
// # Nodes in YAML files
//
//   - In a compose file, each service with a broker's or controller's variables is a node. Anchors,
//     env_file, extends, deploy.replicas, ${NAME} and override files work as in compose. include
//     and a mounted server.properties are not read. A service with profiles counts only if all
//     nodes have one. A variable without a value does not count. bitnami's KAFKA_CFG_ variables
//     imply that image's single replica for internal topics.
//   - Strimzi's nodes come from KafkaNodePool or Kafka, and the topic from the first KafkaTopic.
//     With rack, three racks are assumed.
//   - A StatefulSet or Deployment counts if it has Kafka's image, its start script or a setting
//     such as node.id. For a Deployment, such a setting in a ConfigMap is not enough. Replicas
//     beyond controller.quorum.voters are only brokers. It contributes its variables, ConfigMaps
//     and --override arguments, but not what a script exports.
//   - The values of Lockstep's chart are read as Helm reads them: with the chart's defaults, as
//     YAML 1.1, and a later file over an earlier one. racks.fromZones counts as three racks.
//   - A file has those values if it has a typical one such as brokers.count, or only keys of that
//     chart and no other vendor's image. With config alone, its name must contain values or
//     lockstep. A dependency's values are under the key lockstep, or have only keys of that chart
//     and either a typical one or lockstep in image.repository.
//   - Other Helm values give the numbers of nodes, as in controller.replicaCount,
//     controller.controllerOnly and broker.replicaCount, and Kafka's keys. They need a sign of
//     Kafka, such as one of its keys or kafka in the file's name. To include the chart's defaults,
//     pass the output of helm template.
//   - Any other document with a broker's variables or keys is one node.
package verdict

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/electionrule"
	"github.com/lockstep/lockstep/sim/words"
)

// Question is what the user wants to know. The zero value is about three brokers with Kafka's
// defaults.
type Question struct {
	Files   []File            `json:"files"`
	Brokers int               `json:"brokers"` // 0: as the files say
	Racks   int               `json:"racks"`   // likewise
	Topic   map[string]string `json:"topic"`   // the topic's own settings, and replication.factor
	Acks    string            `json:"acks"`    // empty: as a producer's file says
	Away    time.Duration     `json:"away"`    // of what died, in ns; 0: longer than a client waits

	// ElectionRule is unclean.recovery.rule; empty: as the files say, else Apache Kafka's.
	// "lockstepd" gives the keys that the files lack lockstepd's defaults.
	ElectionRule string `json:"electionRule,omitempty"`

	// RackRTT is the round-trip times between racks, with commas between them: "a:b=20ms" for one
	// pair, "20ms" for all others. Empty: racks add no delay.
	RackRTT string `json:"rackRtt,omitempty"`
	// ClientRack is where the clients are, with RackRTT; empty: in the first rack.
	ClientRack string `json:"clientRack,omitempty"`

	// Sources are settings that the caller has found in YAML. A source that has none of a broker or
	// a producer is skipped.
	Sources []Source `json:"-"`
}

// Source is the settings of a node, a client or a topic: keys, or a container's variables.
type Source struct {
	Name       string
	Properties []config.Property

	Count     int    // of the nodes with these settings; 0: unknown
	CountFrom string // the origin of Count
	HasRacks  bool   // the nodes get their broker.rack when they start
	IsTopic   bool   // the settings are a topic's configs, and replication.factor
	IsClient  bool   // the source is no node, even if it has a broker's keys

	Includes []string // the other resources that the settings come from
}

// Input is a file or a source that was read.
type Input struct {
	Name string `json:"name"`
	As   string `json:"as"` // "producer", "topic", "settings" of another input, or a number of nodes
}

// Assumed is the From of a number of machines that the files do not give.
const Assumed = "assumed"

// Reading is what became of a question.
type Reading struct {
	Model   string        `json:"model"`         // kafka or lockstepd: whose defaults the keys without a value have
	Summary string        `json:"configuration"` // in a sentence
	Setup   Setup         `json:"-"`
	Away    time.Duration `json:"-"`
	Inputs  []Input       `json:"read,omitempty"`
	Used    []Used        `json:"settings"`        // that the runs obey
	Idle    []string      `json:"notModelled"`     // keys of Kafka's in the files that no run knows
	Notes   []string      `json:"notes,omitempty"` // what counts in another way than it stands there

	ElectionRule string `json:"electionRule"` // unclean.recovery.rule of the runs

	servers []string // names of the files of brokers and controllers
	client  string   // the name of the producer's file; may be empty
	ofTopic bool     // the topic has settings of its own
}

// Used is a setting that the runs obey.
type Used struct {
	Key   string `json:"key"`
	Value string `json:"value"`
	From  string `json:"from"` // a file and its line, a flag, "default", or Assumed
}

// Read finds out what to run. The error joins everything that is wrong.
func Read(q *Question) (*Reading, error) {
	r := &reader{producer: map[string]setting{}, topic: map[string]setting{}, idle: map[string]bool{}}
	r.hasAcksFlag = q.Acks != ""
	r.profile = config.Property{Key: config.KeyDefaults, Value: config.DefaultsKafka}
	if q.ElectionRule == electionrule.Lockstepd {
		r.profile.Value = config.DefaultsLockstep
	}
	var errs []error
	for i, f := range q.Files {
		same := 0
		for _, other := range q.Files[:i] {
			if other.Name == f.Name {
				same++
			}
		}
		if same > 0 {
			f.Name = fmt.Sprintf("%s (%d)", f.Name, 1+same)
		}
		errs = append(errs, r.read(f))
	}
	if err := errors.Join(append(errs, r.readSources(q.Sources))...); err != nil {
		return nil, err
	}
	for key, value := range q.Topic { // order: into a map
		r.topic[key] = setting{value, "--topic"}
	}
	a := &answer{reader: r, question: q, out: &Reading{client: r.client, ofTopic: len(r.topic) > 0}}
	for _, step := range []func() error{
		a.agree, a.readTopics, a.readMachines, a.deriveReplicas, a.readDistances, a.readTimes,
		a.readRule, a.readFailover, a.readProducer, a.bound,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	a.finish()
	return a.out, nil
}

// answer turns what was read into a Setup.
type answer struct {
	*reader
	question *Question
	out      *Reading

	assumesBrokers, assumesControllers, assumesRacks bool

	rackNames []string // the broker.rack of the first racks, unless --racks replaces them
}

func (a *answer) use(key, value, from string) {
	a.out.Used = append(a.out.Used, Used{key, value, from})
}

// finish says what the Setup came from.
func (a *answer) finish() {
	if a.foreign > 0 {
		a.note("unknown keys: %s of the files", words.Count(a.foreign, "line"))
	}
	for _, n := range a.nodes {
		a.out.servers = append(a.out.servers, n.file)
	}
	a.out.Model = config.RuleKafka
	if a.isLockstepd() {
		a.out.Model = electionrule.Lockstepd
	}
	a.out.Summary, a.out.Inputs = a.out.Setup.summary(), a.inputs
	a.out.Idle, a.out.Notes = slices.Sorted(maps.Keys(a.idle)), a.notes
}
