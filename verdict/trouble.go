package verdict

import (
	"fmt"
	"slices"
)

// Trouble is something that dies. It strikes the leader of the partition that clients use.
type Trouble int

// The troubles.
const (
	Process Trouble = iota // a broker's process is killed; its machine lives on, and what was written
	Host                   // a machine loses its power, and what was not synced
	Disk                   // a broker's disk is gone for good, and an empty one takes its place
	Rack                   // all machines of a rack lose their power
	Power                  // all machines lose their power at once
	Offsets                // a machine loses its power that leads __consumer_offsets
	State                  // likewise __transaction_state

	// All processes of a rack are killed. It has no Row: its runs only time the next election.
	rackCrash
	numTroubles
)

var troubleNames = [numTroubles]string{
	"process", "machine", "disk", "rack", "power", "offsets", "transactions", "rack-crash",
}

// String is the trouble's name in JSON and in links.
func (t Trouble) String() string { return troubleNames[t] }

// MarshalText implements encoding.TextMarshaler.
func (t Trouble) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *Trouble) UnmarshalText(text []byte) error {
	i := slices.Index(troubleNames[:], string(text))
	if i < 0 {
		return fmt.Errorf("unknown failure %q", text)
	}
	*t = Trouble(i)
	return nil
}

// Title is the trouble for people.
func (t Trouble) Title() string {
	return [numTroubles]string{
		"a broker's process is killed",
		"a machine loses power",
		"a broker's disk dies",
		"a rack loses power",
		"all power goes",
		"a group's coordinator loses power",
		"a transaction coordinator loses power",
		"a rack's processes are killed",
	}[t]
}

func (t Trouble) strikesRack() bool { return t == Rack || t == rackCrash }

// Troubles are those that can happen to a cluster, and that a client would notice.
func (s *Setup) Troubles() (all []Trouble) {
	for t := range numTroubles {
		switch {
		case t == rackCrash:
		case t == Rack && s.racks() == 0:
		case t == Offsets && s.Offsets.RF > s.brokers():
		case t == State && (!s.Producer.Transactional || s.State.RF > s.brokers()):
		default:
			all = append(all, t)
		}
	}
	return all
}
