package schedule

import (
	"fmt"
	"slices"
	"strings"
)

// Sides returns the hosts on the two sides of a split that has a Side: the hosts that it names,
// and all other nodes and clients. Both are nil for any other fault.
func (f *Fault) Sides(o *Options) (named, others []string) {
	if f.Kind != Split || f.Side == "" {
		return nil, nil
	}
	side := strings.Split(f.Side, ",")
	for _, host := range HostNames(o) {
		if slices.Contains(side, host) {
			named = append(named, host)
		} else {
			others = append(others, host)
		}
	}
	return named, others
}

// checkSplitSide rejects a side that names an unknown host or leaves the other side empty.
func (f *Fault) checkSplitSide(o *Options) error {
	hosts := HostNames(o)
	for host := range strings.SplitSeq(f.Side, ",") {
		if !slices.Contains(hosts, host) {
			return fmt.Errorf("side=%s: no host %q; there are %s",
				f.Side, host, strings.Join(hosts, ", "))
		}
	}
	if f.Size != 0 {
		return fmt.Errorf("side=%s and size=%d both select a side; remove one", f.Side, f.Size)
	}
	if _, others := f.Sides(o); len(others) == 0 {
		return fmt.Errorf("side=%s names every host, so the other side is empty", f.Side)
	}
	return nil
}

// dropMissingFromSide removes from a split's side the hosts that the schedule no longer has.
func (f *Fault) dropMissingFromSide(o *Options) {
	if named, _ := f.Sides(o); f.Kind == Split {
		f.Side = strings.Join(named, ",")
	}
}
