package verdict

import (
	"strings"
	"testing"
	"time"
)

// read is the reading of one question that must have an answer.
func read(t *testing.T, q Question) *Reading {
	t.Helper()
	r, err := Read(&q)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// files names texts a.properties, b.properties and so on.
func files(texts ...string) (all []File) {
	for i, text := range texts {
		all = append(all, File{string(rune('a'+i)) + ".properties", text})
	}
	return all
}

const combined = "process.roles=broker,controller\ncontroller.quorum.voters=1@k1:9093,2@k2:9093,3@k3:9093\n"

func TestRunsObeyTheFile(t *testing.T) {
	r := read(t, Question{Files: files("\ufeffnode.id 1\n" + combined +
		"default.replication.factor : 3\nmin.insync.replicas 2\nunclean.leader.election.enable=TRUE\nlog.flush.interval.messages=1\n" +
		"broker.session.timeout.ms=18000\nreplica.lag.time.max.ms=10000")})
	s := r.Setup
	if s.Topic != (Topic{3, 2, true, 1, 0}) || s.Session != 18*time.Second || s.ReplicaLag != 10*time.Second {
		t.Errorf("%+v", s)
	}
	if s.brokers() != 3 || s.controllers() != 3 || len(s.Machines) != 3 {
		t.Errorf("machines: %+v", s.Machines)
	}
	if o := s.Schedule(Host, r.Away, 1).Options; o.Topics[0].MinISR != 2 || !o.Topics[0].Unclean || o.Cluster.Session != 18*time.Second || !o.Cluster.Combined {
		t.Errorf("%+v", o)
	}
}

func TestARackWithMostControllersIsTold(t *testing.T) {
	for racks, isTold := range map[int]bool{1: false, 2: true, 3: false} {
		notes := strings.Join(read(t, Question{Brokers: 6, Racks: racks}).Notes, "\n")
		if strings.Contains(notes, "2 of 3 controllers are in one rack") != isTold {
			t.Errorf("%d racks: %s", racks, notes)
		}
	}
}

func TestTopicAsKafkaTellsIt(t *testing.T) {
	text := "Topic: orders\tTopicId: x\tPartitionCount: 6\tReplicationFactor: 3\tConfigs: min.insync.replicas=2,segment.bytes=9\n"
	r := read(t, Question{Files: files("node.id=1\nunclean.leader.election.enable=true", text)})
	if r.Setup.Topic != (Topic{RF: 3, MinISR: 2, Unclean: true}) || r.Setup.Offsets.MinISR != 1 {
		t.Errorf("%+v", r.Setup)
	}
	r = read(t, Question{Files: files(strings.Replace(text, "\tConfigs: min.insync.replicas=2,segment.bytes=9", "", 1))})
	if r.Setup.Topic != (Topic{RF: 3, MinISR: 1}) {
		t.Errorf("without settings: %+v", r.Setup)
	}
	other := strings.Replace(text, "Factor: 3", "Factor: 1", 1)
	if _, err := Read(&Question{Files: files(text + other)}); err == nil || !strings.Contains(err.Error(), "different settings") {
		t.Errorf("two topics: %v", err)
	}
}

func TestNumberOfNodes(t *testing.T) {
	broker := "process.roles=broker\ncontroller.quorum.voters=101@c:9093\n"
	for name, c := range map[string]struct {
		q                           Question
		brokers, controllers, racks int
	}{
		"nothing but defaults":     {Question{}, 3, 3, 0},
		"by flags":                 {Question{Brokers: 6, Racks: 2}, 6, 3, 2},
		"a single node":            {Question{Files: files("process.roles=broker,controller\ncontroller.quorum.bootstrap.servers=localhost:9093")}, 1, 1, 0},
		"one of three":             {Question{Files: files("node.id=2\n" + combined)}, 3, 3, 0},
		"a broker alone":           {Question{Files: files(broker + "node.id=1")}, 3, 1, 0},
		"two of the brokers":       {Question{Files: files(broker+"node.id=1", broker+"node.id=2")}, 2, 1, 0},
		"with a controller's file": {Question{Files: files(broker+"node.id=1", broker+"node.id=2", "process.roles=controller\nnode.id=101\ncontroller.quorum.voters=101@c:9093")}, 2, 1, 0},
		"ZooKeeper's":              {Question{Files: files("broker.id=0\nzookeeper.connect=z1:2181,z2:2181,z3:2181/kafka")}, 3, 3, 0},
		"ZooKeeper's sample":       {Question{Files: files("broker.id=0\nzookeeper.connect=localhost:2181")}, 1, 1, 0},
		"racks":                    {Question{Files: files(broker+"node.id=1\nbroker.rack=x", broker+"node.id=2\nbroker.rack=y")}, 2, 1, 2},
		"more than fit into a run": {Question{Brokers: 30, Racks: 3}, 9, 3, 3},
		"more replicas than that":  {Question{Brokers: 30, Topic: map[string]string{"replication.factor": "12"}}, 9, 3, 0},
		"a container's variables":  {Question{Files: files("KAFKA_NODE_ID: 1 # the first\nKAFKA_PROCESS_ROLES: 'broker,controller'\nKAFKA_CONTROLLER_QUORUM_VOTERS: '1@k:9093'")}, 1, 1, 0},
		"a topic as Kafka tells it": {Question{Files: files("Topic: orders\tTopicId: x\tPartitionCount: 6\t" +
			"ReplicationFactor: 4\tConfigs: min.insync.replicas=2,segment.bytes=1\n\tTopic: orders\tPartition: 0\n")}, 4, 3, 0},
		"a list of variables": {Question{Files: files("environment:\n  - KAFKA_NODE_ID=1\n" +
			"  - \"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=1@k:9093\"")}, 1, 1, 0},
	} {
		s := read(t, c.q).Setup
		if s.brokers() != c.brokers || s.controllers() != c.controllers || s.racks() != c.racks {
			t.Errorf("%s: %d brokers, %d controllers, %d racks", name, s.brokers(), s.controllers(), s.racks())
		}
		for _, trouble := range s.Troubles() {
			if err := s.Schedule(trouble, time.Minute, 1).Check(); err != nil {
				t.Errorf("%s, %s: %v", name, trouble, err)
			}
		}
	}
}

func TestMistakesAreNamed(t *testing.T) {
	for want, q := range map[string]Question{
		"both have node.id 1":                              {Files: files("node.id=1", "node.id=1")},
		"min.insync.replicas is 2 in a.properties:2":       {Files: files("node.id=1\nmin.insync.replicas=2", "node.id=2")},
		"a.properties and a.properties (2) both":           {Files: []File{files("node.id=1")[0], files("node.id=1")[0]}},
		"controller.quorum.voters has different ids":       {Files: files("node.id=1\ncontroller.quorum.voters=1@a:1", "node.id=2\ncontroller.quorum.voters=2@a:1")},
		"a.properties:1: min.insync.replicas":              {Files: files("min.insync.replicas=two")},
		"configures Kafka Connect":                         {Files: files("bootstrap.servers=x:1\nkey.converter=y")},
		"has several nodes":                                {Files: files("a:\n environment:\n  KAFKA_NODE_ID: 1\nb:\n environment:\n  - KAFKA_NODE_ID=2")},
		"no settings of a broker":                          {Files: files("hello=world")},
		"3 replicas need as many brokers, and there are 2": {Brokers: 2, Topic: map[string]string{"replication.factor": "3"}},
		"acks is 0, 1 or all":                              {Acks: "2"},
		"needs acks=all":                                   {Files: files("acks=1\nenable.idempotence=true")},
		`not "retention.ms"`:                               {Topic: map[string]string{"retention.ms": "1"}},
		"the files describe 2 brokers":                     {Brokers: 1, Files: files("node.id=1", "node.id=2")},
	} {
		if _, err := Read(&q); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestNotesSayWhatWasTakenInAnotherWay(t *testing.T) {
	r := read(t, Question{Files: files("node.id=${ID}\nmin.insync.replicas={{ isr }}\ndefault.replication.factor=${RF:-2}\n" +
		"min.insync.replica=2\nretention.ms=5\nvendor.key=1\nbroker.session.timeout.ms=86400000\nlog.dirs=/a,/b\n" +
		"remote.log.storage.system.enable=true\n" + remoteMetadataReplicas + "=1\n" +
		"replica.fetch.pipelining.enable=true")})
	for _, want := range []string{
		"replica.fetch.pipelining.enable has no effect without",
		"a.properties:1: node.id is a placeholder", "a.properties:2: min.insync.replicas is a placeholder, and does not count", "counts as its default 2",
		"a.properties:4: Kafka ignores this key; min.insync.replicas was meant", "retention.ms is a topic's key", "1 line of the files",
		"broker.session.timeout.ms is longer than a run waits", "each broker has one disk",
		"topic is not tiered", "remote segments has one replica",
	} {
		if !strings.Contains(strings.Join(r.Notes, "\n"), want) {
			t.Errorf("no note %q in\n%s", want, strings.Join(r.Notes, "\n"))
		}
	}
	if r.Setup.Topic.RF != 2 || r.Setup.Topic.MinISR != 1 || r.Setup.Session != longest || r.Away <= longest {
		t.Errorf("%+v, away %s", r.Setup, r.Away)
	}
}

func TestAcksCountsUnderEachOfItsNames(t *testing.T) {
	for text, want := range map[string]int{
		"request.required.acks=1":                         1,
		"topic.request.required.acks=0":                   0,
		"spring.kafka.producer.acks=1":                    1,
		"spring.kafka.producer.properties[acks]=0":        0,
		"spring.kafka.producer.acks=${ACKS:1}":            1,
		"spring.kafka.producer.acks=${ACKS:-1}":           -1,
		"SPRING_KAFKA_PRODUCER_ACKS=1":                    1,
		"mp.messaging.outgoing.orders.acks=1":             1,
		"spring.cloud.stream.kafka.binder.requiredAcks=0": 0,
		"acks=0\nacks=1":                                  1,
		"acks=ALL\nrequest.required.acks=-1":              -1,
		"linger.ms=1\nkafka.racks=1\nmqtt.acks=0\nspring.kafka.consumer.properties.acks=1": -1,
	} {
		if got := read(t, Question{Files: files(text)}).Setup.Producer.Acks; got != want {
			t.Errorf("%s: acks=%d", text, got)
		}
	}
	q := Question{Files: files("acks=1", "request.required.acks=all")}
	if _, err := Read(&q); err == nil || !strings.Contains(err.Error(), "a.properties:1 and b.") {
		t.Errorf("two values: %v", err)
	}
	q.Acks = "0"
	read(t, q)
}

// The web UI has no YAML parser, and gets pasted values as a file of properties.
func TestPastedHelmValuesGetANote(t *testing.T) {
	for text, want := range map[string]bool{
		"image: {repository: a}\nconfig:\n  num.partitions: 6":    true,
		"brokers:\n  count: 5\nconfig:\n  num.partitions: 6":      true,
		"image: apache/kafka\nenvironment:\n  KAFKA_NODE_ID: 1\n": false,
	} {
		r, err := Read(&Question{Files: []File{{Name: "pasted", Text: text}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(strings.Join(r.Notes, "\n"), "like Helm values"); got != want {
			t.Errorf("%q has the notes %q", text, r.Notes)
		}
	}
}
