package replica

import "github.com/lockstep/lockstep/core/internal/handover"

// Impairment is a condition that makes an online replica unfit to lead. A replica may have several.
type Impairment uint8

// The impairments. All replicas of a broker have the last four together; see hangingdisk.go.
const (
	DiskFull      Impairment = iota // the log directory has no space for records; see space.go
	CorruptLog                      // the log has corrupt records; see repair.go
	CutOff                          // the controller takes the broker for the cause of stalled links
	DiskHanging                     // a disk operation does not end
	Demoted                         // the controller has taken the broker out of its ISRs for that
	StaleMetadata                   // the demoted broker cannot write the metadata that says so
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

// reactions says what each impairment does.
var reactions = [...]struct {
	name      string      // AlterPartition carries it as the reason
	serves    bool        // false: a leader rejects requests, unless it is alone in the ISR
	fetches   bool        // false: the broker's fetchers stop, so it joins no ISR
	resignsBy Resignation // empty: the controller has already decided
}{
	DiskFull:      {"disk-full", true, true, AssignReplicasToDirs},
	CorruptLog:    {handover.CorruptLog, true, true, AlterPartition},
	CutOff:        {handover.CutOff, true, true, BrokerHeartbeat},
	DiskHanging:   {"disk-hanging", true, true, BrokerHeartbeat},
	Demoted:       {"demoted", true, false, ""},
	StaleMetadata: {"stale-metadata", false, false, ""},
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
	if p.m.missesMoves && len(p.lead.isr.committed) > p.minISR {
		return true
	}
	for i := range reactions {
		if !reactions[i].serves && p.has(Impairment(i)) {
			return len(p.lead.isr.committed) > 1
		}
	}
	return false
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
