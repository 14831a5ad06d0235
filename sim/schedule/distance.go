package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// MaxRTT is the limit of Distance.RTT. It is above the round trip of a satellite link.
const MaxRTT = time.Second

// Distance is the round-trip time between two racks. Each direction takes half of it.
type Distance struct {
	From, To string // in any order; both empty: each pair that has no Distance of its own
	RTT      time.Duration
}

func (d *Distance) fields() []field {
	return []field{{"from", &d.From}, {"to", &d.To}, {"rtt", &d.RTT}}
}

// String is the fields of the distance's line.
func (d *Distance) String() string {
	fields := d.fields()
	return formatFields(append(given(fields[:2]), fields[2]))
}

func (d *Distance) joins(a, b string) bool {
	return d.From == a && d.To == b || d.From == b && d.To == a
}

// DelayBetween returns the one-way delay that the racks of two hosts add to each packet.
func (c *ClusterOptions) DelayBetween(from, to string) time.Duration {
	if len(c.Distances) == 0 {
		return 0
	}
	return c.rtt(c.rackOfHost(from), c.rackOfHost(to)) / 2
}

// LongestDelay returns the longest time that a packet takes without a fault.
func (c *ClusterOptions) LongestDelay() time.Duration {
	var longest time.Duration
	for i := range c.Distances {
		longest = max(longest, c.Distances[i].RTT)
	}
	return c.MaxLinkDelay + longest/2
}

func (c *ClusterOptions) rtt(a, b string) (rtt time.Duration) {
	if a == b {
		return 0
	}
	for _, d := range c.Distances {
		switch {
		case d.joins(a, b):
			return d.RTT
		case d.From == "":
			rtt = d.RTT
		}
	}
	return rtt
}

func (c *ClusterOptions) parseDistance(words []string) error {
	c.Distances = append(c.Distances, Distance{})
	if err := parseFields(words, c.Distances[len(c.Distances)-1].fields()); err != nil {
		return err
	}
	if !slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(w, "rtt=") }) {
		return errors.New("distance: rtt is required")
	}
	return nil
}

func (c *ClusterOptions) checkDistances() error {
	for i := range c.Distances {
		d := &c.Distances[i]
		if err := c.checkDistance(d, c.Distances[:i]); err != nil {
			return fmt.Errorf("distance %s: %w", d, err)
		}
	}
	return nil
}

func (c *ClusterOptions) checkDistance(d *Distance, earlier []Distance) error {
	same := slices.IndexFunc(earlier, func(e Distance) bool { return e.joins(d.From, d.To) })
	switch {
	case d.RTT < 0:
		return errors.New("rtt is negative")
	case d.RTT > MaxRTT:
		return fmt.Errorf("rtt is above the limit of %s", MaxRTT)
	case len(c.rackNames()) == 0:
		return errNoRacks
	case (d.From == "") != (d.To == ""):
		return errors.New("set both from and to, or neither for all other pairs")
	case same >= 0:
		return fmt.Errorf("an earlier line gives the same racks rtt=%s", earlier[same].RTT)
	case d.From == "":
		return nil
	case d.From == d.To:
		return errors.New("the racks must differ; link.delay is the delay within a rack")
	}
	return cmp.Or(c.checkRack(d.From), c.checkRack(d.To))
}
