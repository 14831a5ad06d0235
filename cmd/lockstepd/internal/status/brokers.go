package status

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// visit reads what only a broker itself knows.
func (s *survey) visit(b *Broker) {
	b.Disks = []Disk{}
	link, err := s.probe(b)
	switch b.failure = err; {
	case err != nil && b.isFenced:
		b.State = Down
	case err != nil:
		b.State = Unreachable
	case b.isFenced:
		b.State = Fenced
	default:
		b.State = Up
	}
	if b.State == Up && s.firstAt(b) == b {
		s.mu.Lock()
		s.links[b.ID] = link
		s.mu.Unlock()
		s.readGroups(b, link)
	}
	if err == nil && !s.sharesAddress(b) { // last, because a disk that hangs blocks the connection
		s.readDisks(b, link)
		explainCordons(b, link)
	}
}

// sharesAddress reports whether a response from the broker's address may be another broker's.
func (r *Report) sharesAddress(b *Broker) bool {
	return slices.ContainsFunc(r.Brokers, func(other *Broker) bool {
		return other != b && !other.isFenced && other.Address == b.Address
	})
}

func (s *survey) probe(b *Broker) (*connection, error) {
	if b.Address == "" {
		return nil, errors.New("its address is unknown")
	}
	link, err := s.connect(s.ctx, b.Address)
	if err != nil {
		return nil, err
	}
	resp, err := listBrokers(link)
	if err != nil {
		return nil, err
	}
	if other := textOf(resp.ClusterID); other != "" && other != s.Cluster {
		return nil, fmt.Errorf("%s belongs to cluster %s", b.Address, other)
	}
	return link, nil
}

func (s *survey) readDisks(b *Broker, link *connection) {
	resp, err := request[*kmsg.DescribeLogDirsResponse](link, kmsg.NewPtrDescribeLogDirsRequest())
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if errors.Is(err, errTimeout) {
		b.diskFailure = err
		return
	}
	if err != nil {
		s.skip("disks, and whether ACLs hide topics or groups", err)
		return
	}
	b.sizes = map[partitionID]int64{}
	for _, d := range resp.Dirs {
		b.Disks = append(b.Disks, Disk{
			Path: d.Dir, IsOffline: d.ErrorCode != 0, IsCordoned: d.IsCordoned,
			Total: d.TotalBytes, Free: d.UsableBytes,
		})
		for _, t := range d.Topics {
			for _, p := range t.Partitions {
				if !p.IsFuture {
					b.sizes[partitionID{t.Topic, p.Partition}] = p.Size
				}
			}
		}
	}
}

// explainCordons finds the disks that lack inodes or quota. lockstepd reports a full directory as
// cordoned, although cordoned.log.dirs does not have it.
func explainCordons(b *Broker, link *connection) {
	if !slices.ContainsFunc(b.Disks, func(d Disk) bool { return d.IsCordoned }) {
		return
	}
	id := strconv.Itoa(int(b.ID))
	values, _ := readConfig(link, kmsg.ConfigResourceTypeBroker, []string{id}, "cordoned.log.dirs")
	if cordoned, isKnown := values[id]; !isKnown || cordoned != "" {
		return
	}
	for i := range b.Disks {
		b.Disks[i].takesNoWrites = b.Disks[i].IsCordoned
	}
}
