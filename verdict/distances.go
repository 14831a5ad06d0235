package verdict

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/words"
)

// rackPair is two racks, the lower one first. The zero value stands for all other pairs.
type rackPair struct{ from, to int }

// readDistances gives each pair of racks its round-trip time, and the clients their rack.
func (a *answer) readDistances() error {
	q, s := a.question, &a.out.Setup
	switch racks := s.racks(); {
	case q.RackRTT == "" && q.ClientRack != "":
		return errors.New("--client-rack has no effect without --rack-rtt")
	case q.RackRTT == "":
		return nil
	case racks < 2 || racks > schedule.MaxRacks:
		return fmt.Errorf("--rack-rtt needs 2 to %d racks, and the cluster has %s (--racks N)",
			schedule.MaxRacks, words.Count(racks, "rack"))
	}
	times := map[rackPair]time.Duration{}
	for item := range strings.SplitSeq(q.RackRTT, ",") {
		if err := a.readRTT(strings.TrimSpace(item), times); err != nil {
			return fmt.Errorf("--rack-rtt %q: %w", item, err)
		}
	}
	if err := a.fillDistances(times); err != nil {
		return err
	}
	a.use("rack-rtt", q.RackRTT, "--rack-rtt")
	return a.readClientRack()
}

// readRTT adds "20ms" or "a:b=20ms" to times.
func (a *answer) readRTT(item string, times map[rackPair]time.Duration) (err error) {
	var pair rackPair
	value := item
	if at := strings.LastIndex(item, "="); at >= 0 {
		if pair, err = a.parsePair(item[:at]); err != nil {
			return err
		}
		value = item[at+1:]
	}
	rtt, err := time.ParseDuration(strings.TrimSpace(value))
	earlier, isGiven := times[pair]
	switch {
	case err != nil:
		return errors.New("expected a time with its unit, as 20ms or a:b=20ms")
	case rtt < 0 || rtt > schedule.MaxRTT:
		return fmt.Errorf("a round trip must take 0 to %s", schedule.MaxRTT)
	case isGiven:
		return fmt.Errorf("the same racks already have %s", earlier)
	}
	times[pair] = rtt
	return nil
}

func (a *answer) parsePair(text string) (rackPair, error) {
	first, second, ok := strings.Cut(text, ":")
	if !ok {
		return rackPair{}, errors.New("expected two racks and a time, as a:b=20ms")
	}
	from, err := a.findRack(first)
	if err != nil {
		return rackPair{}, err
	}
	to, err := a.findRack(second)
	if err == nil && from == to {
		err = errors.New("the racks must differ")
	}
	return rackPair{min(from, to), max(from, to)}, err
}

// fillDistances rejects a pair without a time: a delay of 0 would flatter the cluster.
func (a *answer) fillDistances(times map[rackPair]time.Duration) error {
	s := &a.out.Setup
	for from := 1; from <= s.racks(); from++ {
		for to := from + 1; to <= s.racks(); to++ {
			rtt, ok := times[rackPair{from, to}]
			if !ok {
				rtt, ok = times[rackPair{}]
			}
			if !ok {
				return fmt.Errorf("--rack-rtt has no time for the racks %q and %q; add one, or a "+
					"time without racks for all other pairs", a.rackName(from), a.rackName(to))
			}
			s.Distances = append(s.Distances, Distance{from, to, rtt})
		}
	}
	return nil
}

func (a *answer) readClientRack() (err error) {
	s, name := &a.out.Setup, a.question.ClientRack
	if name == "" {
		s.ClientRack = 1
		a.use("client-rack", "first", "default")
		return nil
	}
	if s.ClientRack, err = a.findRack(name); err != nil {
		return fmt.Errorf("--client-rack: %w", err)
	}
	a.use("client-rack", name, "--client-rack")
	return nil
}

// rackName is a rack's broker.rack, or r1, r2, … if no file names it.
func (a *answer) rackName(rack int) string {
	if rack <= len(a.rackNames) {
		return a.rackNames[rack-1]
	}
	name := schedule.RackName(rack)
	for slices.Contains(a.rackNames, name) { // a file has this name for another rack
		name += "b"
	}
	return name
}

func (a *answer) findRack(name string) (int, error) {
	var known []string
	name = strings.TrimSpace(name)
	for rack := 1; rack <= a.out.Setup.racks(); rack++ {
		if a.rackName(rack) == name {
			return rack, nil
		}
		known = append(known, strconv.Quote(a.rackName(rack)))
	}
	return 0, fmt.Errorf("no rack %q; there are %s", name, strings.Join(known, ", "))
}

// needsRacks reports whether a run depends on racks: for their distances, or because the controller
// takes the brokers of a lost rack for one failure. Replicas and faults are placed without them.
func (s *Setup) needsRacks(t Trouble) bool {
	hasRacks := s.RacksAreKnown && s.racks() <= schedule.MaxRacks
	return len(s.Distances) > 0 || t.strikesRack() && hasRacks
}

// addRacks puts the hosts of a run into their racks, and the distances between those.
func (s *Setup) addRacks(o *schedule.Options, l *layout) {
	c := &o.Cluster
	c.Racks = s.racks()
	if !s.RacksAreKnown { // only the network has them
		o.Properties = append(o.Properties, "broker.rack=")
	}
	hosts := make([][]string, 1+c.Racks)
	for i, m := range s.Machines {
		for _, node := range l.nodes[i] {
			hosts[m.Rack] = append(hosts[m.Rack], schedule.NodeName(node))
		}
	}
	clients := schedule.HostNames(o)[len(schedule.NodeIDs(c)):]
	hosts[s.ClientRack] = append(hosts[s.ClientRack], clients...)
	for rack := 1; rack <= c.Racks; rack++ {
		if len(hosts[rack]) > 0 {
			c.Placements = append(c.Placements, schedule.Placement{
				Rack: schedule.RackName(rack), Hosts: strings.Join(hosts[rack], ","),
			})
		}
	}
	for _, d := range s.Distances {
		c.Distances = append(c.Distances, schedule.Distance{
			From: schedule.RackName(d.From), To: schedule.RackName(d.To), RTT: d.RTT,
		})
	}
}
