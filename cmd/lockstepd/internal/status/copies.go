package status

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// A cluster of three brokers can lose a disk without losing a record, but only of the topics whose
// acknowledged records are on two disks. If an operator has chosen fewer, that is only a note.

const pageReplicas = "docs/status.md#topics-with-too-few-copies"

// choiceKeys are the keys of Report.choices.
func choiceKeys() []string { return append(config.AllReplicationKeys(), config.KeyDefaults) }

// copies is how many a topic keeps of its records.
type copies struct {
	topic     string
	replicas  int // of the partition with the fewest, after its reassignment
	minISR    int // 0: unknown
	ownMinISR bool
}

func (r *Report) copiesOfTopics() (all []copies) {
	for _, p := range r.partitions {
		replicas := len(p.replicas) - len(p.removing)
		if n := len(all); n > 0 && all[n-1].topic == p.topic {
			all[n-1].replicas = min(all[n-1].replicas, replicas)
		} else {
			all = append(all, copies{p.topic, replicas, p.minISR, p.ownMinISR})
		}
	}
	return all
}

// lacksReplicas spares two replicas that are both needed for an acknowledgement, except of an
// internal topic: no group or transaction should stop with one broker.
func (c copies) lacksReplicas() bool {
	_, isInternal := config.ReplicationKeysOf(c.topic)
	return c.replicas < config.FullReplicas && (c.replicas == 1 || c.minISR == 1 || isInternal)
}

func (c copies) hasLowMinISR() bool { return c.replicas >= config.FullReplicas && c.minISR == 1 }

// allows reports whether the brokers' files have a key with at most a value.
func (r *Report) allows(key string, value int) bool {
	chosen, err := strconv.Atoi(r.choices[key])
	return err == nil && chosen <= value || r.choices[config.KeyDefaults] == config.DefaultsKafka
}

// areReplicasChosen ignores the own min.insync.replicas=1 of two replicas: an upgrade sets it.
func (r *Report) areReplicasChosen(c copies) bool {
	if keys, isInternal := config.ReplicationKeysOf(c.topic); isInternal {
		return r.allows(keys.Replicas, c.replicas)
	}
	return r.allows(config.KeyDefaultReplicas, c.replicas) ||
		c.replicas == 1 && c.ownMinISR && c.minISR == 1 || c.replicas == 2 && r.allows(config.KeyMinISR, 1)
}

func (r *Report) isMinISRChosen(c copies) bool {
	keys, isInternal := config.ReplicationKeysOf(c.topic)
	if c.ownMinISR && isInternal && keys.MinISR != config.KeyMinISR { // the broker has set it
		return r.allows(keys.MinISR, 1)
	}
	return c.ownMinISR || r.allows(config.KeyMinISR, 1)
}

// usableBrokers counts the brokers that are not being decommissioned.
func (r *Report) usableBrokers() (n int) {
	for _, b := range r.Brokers {
		isUsable := func(d Disk) bool { return !d.IsCordoned || d.takesNoWrites }
		if len(b.Disks) == 0 || slices.ContainsFunc(b.Disks, isUsable) {
			n++
		}
	}
	return n
}

func (r *Report) checkCopies() {
	if r.usableBrokers() < config.FullReplicas {
		return
	}
	all := r.copiesOfTopics()
	r.reportCopies(all, copies.lacksReplicas, r.areReplicasChosen, func(some []copies) Problem {
		return Problem{
			Kind: "topics-few-replicas", Text: "with too few replicas to survive a lost disk",
			Cause: "they were created with fewer brokers, an older release or a lower factor. " +
				"The controller mends internal topics by itself once all brokers are upgraded",
			Commands: r.replicaCommands(some, all),
		}
	})
	r.reportCopies(all, copies.hasLowMinISR, r.isMinISRChosen, func(some []copies) Problem {
		return Problem{
			Kind: "topics-low-min-isr", Text: "with min.insync.replicas=1, where one disk may have " +
				"the only copy of an acknowledged record",
			Cause:    "the value is from an older release, from Apache Kafka or from a single node",
			Commands: r.minISRCommands(some),
		}
	})
	r.notePairs(all)
}

// notePairs notes the topics that lose no record, but take no writes during a restart.
func (r *Report) notePairs(all []copies) {
	pairs := slices.DeleteFunc(slices.Clone(all), func(c copies) bool {
		return c.replicas != 2 || c.lacksReplicas()
	})
	if len(pairs) == 0 {
		return
	}
	topics := namesOf(pairs)
	r.Notes = append(r.Notes, Problem{
		Kind: "topics-few-replicas", Severity: Note, Topics: topics, Page: pageReplicas,
		Text: fmt.Sprintf("%s with two replicas, where acks=all fails while one of them is down: %s",
			count(len(pairs), "topic"), some(topics, 3)),
		Cause:    "they were created with two brokers, or with that factor",
		Commands: r.replicaCommands(pairs, all),
	})
}

// reportCopies adds a problem for the topics with a flaw, and a note for those where it is chosen.
func (r *Report) reportCopies(
	all []copies, hasFlaw, isChosen func(copies) bool, describe func([]copies) Problem,
) {
	for _, chosen := range []bool{false, true} {
		found := slices.DeleteFunc(slices.Clone(all), func(c copies) bool {
			return !hasFlaw(c) || isChosen(c) != chosen
		})
		if len(found) == 0 {
			continue
		}
		p := describe(found)
		p.Topics, p.Page, p.Severity = ownFirst(namesOf(found)), pageReplicas, Warning
		p.Text = fmt.Sprintf("%s %s: %s", count(len(found), "topic"), p.Text, some(p.Topics, 3))
		if chosen {
			p.Severity, p.Cause = Note, "an operator's own setting allows that"
			r.Notes = append(r.Notes, p)
		} else {
			r.add(p)
		}
	}
}

func namesOf(topics []copies) (names []string) {
	for _, c := range topics {
		names = append(names, c.topic)
	}
	return names
}

// replicaCommands names the topics only if others must keep their replicas.
func (r *Report) replicaCommands(topics, all []copies) (commands []string) {
	const flags, topicsAtOnce = "--replication-factor 3 --execute", 100
	full := 0
	for _, c := range all {
		if c.replicas >= config.FullReplicas {
			full++
		}
	}
	if len(topics)+full == len(all) {
		commands = append(commands, r.command("rebalance", flags))
	} else {
		for names := range slices.Chunk(namesOf(topics), topicsAtOnce) {
			commands = append(commands, r.command("rebalance", flags+" --topic="+strings.Join(names, ",")))
		}
	}
	return append(commands, r.minISRCommands(slices.DeleteFunc(slices.Clone(topics),
		func(c copies) bool { return !c.ownMinISR || c.minISR != 1 }))...)
}

func (r *Report) minISRCommands(topics []copies) (commands []string) {
	raise := func(entity string) string {
		return r.command("kafka-configs.sh", "--alter "+entity+" --add-config "+config.KeyMinISR+"=2")
	}
	if slices.ContainsFunc(topics, func(c copies) bool { return !c.ownMinISR }) {
		commands = append(commands, raise("--entity-type brokers --entity-default"))
	}
	for _, c := range topics {
		if c.ownMinISR {
			commands = append(commands, raise("--topic="+c.topic))
		}
	}
	return commands
}
