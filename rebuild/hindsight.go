package rebuild

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// Advice is a setting that would have saved something, and how the copies show it.
type Advice struct {
	Setting    string   `json:"setting"`
	Records    int64    `json:"records"` // that the copies show; 0: they show that there were some
	Partitions []string `json:"partitions"`
	Because    string   `json:"because"`
}

// lesson is what the copies can show of a partition that has not everything after the start. It
// concerns a partition, and so many of its records, as far as they can be counted.
type lesson struct {
	setting, because string
	concerns         func(p *Partition) (records int64, is bool)
}

var lessons = []lesson{
	{
		"replication.factor=3", "no surviving node had a replica",
		hadNoOther,
	},
	{
		"flush.messages=1", "committed records had not been fsynced on a machine that died",
		wereNotFlushed,
	},
	{
		"min.insync.replicas=2", "only one replica was in sync. Producers with acks=all would " +
			"have received an error instead of an acknowledgement",
		wereOnOne,
	},
	{
		"unclean.leader.election.enable=false", "an out-of-sync replica became leader. The " +
			"partition would have waited for an in-sync replica",
		wasUnclean,
	},
}

// hindsight finds the settings that would have saved records, the one that saves most first.
func hindsight(partitions []Partition) []Advice {
	all := []Advice{}
	for _, l := range lessons {
		a := Advice{Setting: l.setting, Because: l.because}
		for i := range partitions {
			if records, is := l.concerns(&partitions[i]); is {
				a.Records += records
				a.Partitions = append(a.Partitions, partitions[i].key().String())
			}
		}
		if len(a.Partitions) > 0 {
			all = append(all, a)
		}
	}
	slices.SortStableFunc(all, func(a, b Advice) int { return cmp.Compare(b.Records, a.Records) })
	return all
}

func (p *Partition) key() event.Partition { return event.Partition{Topic: p.Topic, Index: p.Index} }

// hadNoOther: there is no copy of a partition that had fewer than three replicas.
func hadNoOther(p *Partition) (int64, bool) {
	return 0, len(p.Before) == 0 && len(p.Replicas) < 3
}

// wereNotFlushed: a replica never has a high watermark above its log's end, unless its machine lost
// records.
func wereNotFlushed(p *Partition) (int64, bool) {
	end, committed := int64(0), int64(0)
	for _, b := range p.Before {
		end, committed = max(end, b.End), max(committed, b.Committed)
	}
	return committed - end, committed > end
}

// wereOnOne: the only replica in sync is not there, or another one leads that has less.
func wereOnOne(p *Partition) (records int64, is bool) {
	inSync := p.inSync()
	if len(inSync) != 1 || len(p.Replicas) < 2 || p.After.Node == inSync[0] {
		return 0, false
	}
	_, hasCopy := p.before(inSync[0])
	return p.lost(), !hasCopy || p.lost() > 0
}

// wasUnclean: what is lost was on a replica that was in sync.
func wasUnclean(p *Partition) (int64, bool) { return p.lost(), p.After.Unclean && p.lost() > 0 }

// inSync are the replicas that had all committed records when the directories were copied.
func (p *Partition) inSync() []int32 { return slices.Concat(p.ISR, p.ELR) }

// before is a node's log as its copy has it.
func (p *Partition) before(node int32) (Replica, bool) {
	at := slices.IndexFunc(p.Before, func(r Replica) bool { return r.Node == node })
	if at < 0 {
		return Replica{}, false
	}
	return p.Before[at], true
}

// lost is how many records are on a copy and not with the leader, though they may have been
// committed: those that several copies have count once.
func (p *Partition) lost() (records int64) {
	for i := range p.Lost {
		if !p.Lost[i].Uncommitted {
			records = max(records, p.Lost[i].Records())
		}
	}
	return records
}
