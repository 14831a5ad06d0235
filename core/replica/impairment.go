package replica

import "github.com/lockstep/lockstep/core/internal/handover"

// Impairment is a condition that makes an online replica unfit to lead. A replica may have several.
type Impairment uint8

// The impairments. All replicas of a broker have the last five together; see hangingdisk.go.
const (
	DiskFull      Impairment = iota // the log directory has no space for records; see space.go
	CorruptLog                      // the log has corrupt records; see repair.go
	CutOff                          // the controller blames the broker for the stalled links
	DiskHanging                     // a disk operation does not end
	Demoted                         // the controller has taken the broker out of its ISRs for that
	StaleMetadata                   // the demoted broker cannot write the metadata that says so
	MissesMoves                     // the cut-off broker may not get the metadata that moves it
)

// Resignation is the request with which a broker asks the controller for another leader. Nodes of
// other versions expect each impairment in its request, so there are three.
type Resignation string

// The resignations.
const (
	AssignReplicasToDirs Resignation = "AssignReplicasToDirs" // names the lost directory
	AlterPartition       Resignation = "AlterPartition"       // proposes an ISR without the leader
	BrokerHeartbeat      Resignation = "BrokerHeartbeat"      // reports the broker's disk and links
)

// service says when an impaired leader still serves clients.
type service uint8

const (
	always  service = iota
	ifKept          // the controller has not moved the partition
	ifAlone         // the ISR has no other member
)

// reactions says what each impairment does.
var reactions = [...]struct {
	name      string      // AlterPartition carries it as the reason
	serves    service     // at other times a leader rejects requests
	fetches   bool        // false: the broker's fetchers stop, so it joins no ISR
	resignsBy Resignation // empty: the controller has already decided
}{
	DiskFull:      {"disk-full", always, true, AssignReplicasToDirs},
	CorruptLog:    {handover.CorruptLog, always, true, AlterPartition},
	CutOff:        {handover.CutOff, always, true, BrokerHeartbeat},
	DiskHanging:   {"disk-hanging", always, true, BrokerHeartbeat},
	Demoted:       {"demoted", always, false, ""},
	StaleMetadata: {"stale-metadata", ifAlone, false, ""},
	MissesMoves:   {"misses-moves", ifKept, true, ""},
}

func (i Impairment) String() string { return reactions[i].name }

// ResignsBy returns the request that reports the impairment, or "" if none does.
func (i Impairment) ResignsBy() Resignation { return reactions[i].resignsBy }

// Impairments returns the replica's impairments.
func (p *Partition) Impairments() (all []Impairment) {
	for i := range Impairment(len(reactions)) {
		if p.has(i) {
			all = append(all, i)
		}
	}
	return all
}

func (p *Partition) has(i Impairment) bool {
	switch {
	case !p.isOnline():
		return false
	case i == DiskFull:
		return p.log.IsFull()
	case i == CorruptLog:
		return len(p.log.CorruptRanges()) > 0
	}
	return p.m.impaired[i]
}

// turnsClientsAway reports whether an impairment keeps a leader from serving.
func (p *Partition) turnsClientsAway() bool {
	for i := range reactions {
		serves := reactions[i].serves
		if serves != always && p.has(Impairment(i)) && !p.meets(serves) {
			return true
		}
	}
	return false
}

func (p *Partition) meets(s service) bool {
	if s == ifKept {
		return p.m.kept.MayHave(p.TopicID(), p.ID().Index)
	}
	return len(p.lead.isr.committed) <= 1
}

// mayFetch reports whether the broker's impairments let its fetchers send requests.
func (m *Manager) mayFetch() bool {
	for i := range reactions {
		if !reactions[i].fetches && m.impaired[i] {
			return false
		}
	}
	return true
}

// resignsBy reports whether the replica has an impairment that this request reports.
func (p *Partition) resignsBy(r Resignation) bool {
	for i := range reactions {
		if reactions[i].resignsBy == r && p.has(Impairment(i)) {
			return true
		}
	}
	return false
}

// handsOverIf starts a hand-over if the replica has the impairment, and reports whether it did.
func (p *Partition) handsOverIf(i Impairment) bool {
	return i.ResignsBy() == AlterPartition && p.has(i) && p.handOver(i.String())
}
