package client

import (
	"fmt"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumer reads all partitions from their start and checks after each change of leader whether what
// it has read is still there (KIP-320).
type consumer struct {
	*Client
	o         schedule.ConsumerOptions
	index     int
	Positions []*Position
	fetchers  []*fetcher // by broker id
	scratch   record.Scratch
	onRead    func(p *Position, offset int64, producer int, counter int64) // of a member that copies; else nil
	onPolled  func()                                                       // so: something was answered
	lister    *lister                                                      // nil: it asks for the start of logs only
}

// phase is what a position needs before it can be fetched from.
type phase uint8

const (
	needsOffset phase = iota
	needsValidation
	asking // either is under way
	fetching
	parked // by a member of a group: it is not its own
)

// Position is where a consumer is in a partition.
type Position struct {
	consumer *consumer
	part     *partition
	Ordinal  int
	phase    phase
	asleep   bool
	Offset   int64 // the next to read
	asked    int64 // offset of the last fetch
	// askedEpoch is the current leader epoch that the last fetch named.
	askedEpoch int32
	fetch      check.Fetch // that fetch, for the checkers
	Epochs     []EpochRead // of the records before it
	valid      int32       // the leader epoch under which the position was found right
	doubts     int         // leaders asked in turn that were older than what was read
	lease      int         // counts how often a group gave the partition or took it
	rereadTo   int64       // see Clients.Reread
	follower   follower    // that serves old records in place of the leader
}

// EpochRead says from where on a consumer has read records of an epoch.
type EpochRead struct {
	Epoch int32
	From  int64
}

// Epoch is the leader epoch of the record before the position; -1: none was read.
func (p *Position) Epoch() int32 {
	if n := len(p.Epochs); n > 0 {
		return p.Epochs[n-1].Epoch
	}
	return -1
}

// epochAt is the leader epoch of the record before an offset that was read; -1: none was.
func (p *Position) epochAt(offset int64) (epoch int32) {
	epoch = -1
	for _, r := range p.Epochs {
		if r.From < offset {
			epoch = r.Epoch
		}
	}
	return epoch
}

// advance moves the position past a batch that was read.
func (p *Position) advance(b record.Batch) {
	if b.LeaderEpoch() > p.Epoch() {
		p.Epochs = append(p.Epochs, EpochRead{b.LeaderEpoch(), p.Offset})
	}
	p.Offset = max(p.Offset, b.NextOffset())
}

// Agreed is how far what was read is the log of a leader in which the newest epoch up to the one asked about is epoch, and ends at
// end. What was read of newer epochs is gone, even if older ones reach further there than they did (KIP-320 compares
// the end alone).
func (p *Position) Agreed(epoch int32, end int64) int64 {
	for _, r := range p.Epochs {
		if r.Epoch > epoch {
			return min(end, r.From)
		}
	}
	return min(end, p.Offset)
}

// Back puts the position to where what was read ends.
func (p *Position) Back(offset int64) {
	for len(p.Epochs) > 0 && p.Epochs[len(p.Epochs)-1].From >= offset {
		p.Epochs = p.Epochs[:len(p.Epochs)-1]
	}
	p.Offset = offset
}

func newConsumer(a *Clients, index int) *consumer {
	node := schedule.ClientNode + int32(len(a.schedule.Options.Producers)+index)
	return consumerOn(newClient(a, fmt.Sprintf("c%d", index), node), a.schedule.Options.Consumers[index], index)
}

func consumerOn(client *Client, o schedule.ConsumerOptions, index int) *consumer {
	c := &consumer{Client: client, o: o, index: index}
	c.Timeout += o.Wait // a broker answers nothing else on the connection while a fetch waits
	for i, part := range c.partitions() {
		c.Positions = append(c.Positions, &Position{consumer: c, part: part, Ordinal: i, valid: -1})
	}
	c.onMetadata = c.onLeaders
	return c
}

func (c *consumer) start() {
	c.refresh()
	c.startListing()
	c.startRewinding()
}

// onLeaders reacts to metadata: positions are validated under new leaders, then fetched there.
func (c *consumer) onLeaders() {
	for _, p := range c.Positions {
		if p.phase == fetching && p.part.leaderEpoch > p.valid {
			p.phase = needsValidation
		}
		p.prepare()
	}
	c.pollAll()
	if c.lister != nil {
		c.lister.greet()
	}
}

func (c *consumer) pollAll() {
	for _, id := range c.brokers {
		c.fetcher(id).poll()
	}
}

func (c *consumer) fetcher(broker int32) *fetcher {
	for len(c.fetchers) <= int(broker) {
		c.fetchers = append(c.fetchers, nil)
	}
	if c.fetchers[broker] == nil {
		c.fetchers[broker] = &fetcher{consumer: c, broker: broker}
	}
	return c.fetchers[broker]
}

// prepare asks for what the position needs.
func (p *Position) prepare() {
	if p.asleep || p.part.Leader < 0 {
		return
	}
	switch {
	case p.phase == needsOffset:
		p.phase = asking
		p.listOffset()
	case p.phase == needsValidation && p.Epoch() < 0:
		p.becomeFetching()
	case p.phase == needsValidation:
		p.phase = asking
		p.validate()
	}
}

func (p *Position) becomeFetching() {
	p.phase, p.valid, p.doubts = fetching, p.part.leaderEpoch, 0
	if p.part.Leader >= 0 {
		p.consumer.fetcher(p.source()).poll()
	}
}

// listOffset asks for the start of the log.
func (p *Position) listOffset() {
	c := p.consumer
	c.Send(p.part.Leader, listRequest(p, check.Earliest), c.Timeout, p.whileOwned(p.onOffset), false)
}

// whileOwned leaves out an answer that comes when the partition was taken or given anew.
func (p *Position) whileOwned(f AskerFunc) AskerFunc {
	lease := p.lease
	return func(resp kmsg.Response, err error) {
		if p.lease == lease {
			f(resp, err)
		}
	}
}

func (p *Position) onOffset(resp kmsg.Response, err error) {
	var offset int64
	if err == nil {
		answer := &resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
		offset, err = answer.Offset, kerr.ErrorForCode(answer.ErrorCode)
	}
	if err != nil {
		p.again(needsOffset, err)
		return
	}
	p.consumer.all.reset(p.consumer, p, offset)
	p.Offset, p.Epochs = offset, p.Epochs[:0]
	p.becomeFetching()
}

// validate asks where the epoch of the last record read ends.
func (p *Position) validate() {
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.Version, req.ReplicaID = 4, -1
	t := kmsg.NewOffsetForLeaderEpochRequestTopic()
	t.Topic = p.part.topic.name
	tp := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	tp.Partition, tp.CurrentLeaderEpoch, tp.LeaderEpoch = p.part.ID.Index, p.part.leaderEpoch, p.Epoch()
	t.Partitions = append(t.Partitions, tp)
	req.Topics = append(req.Topics, t)
	c, asked := p.consumer, p.part.leaderEpoch
	c.Send(p.part.Leader, req, c.Timeout, p.whileOwned(func(resp kmsg.Response, err error) { p.onValidated(asked, resp, err) }), false)
}

// mostDoubts is how often a leader is asked for that is as new as what was read, by this consumer or others of its group. One that is older leads nothing any
// more, and does not know the epoch: to start over for its sake would be to read, and copy, all twice. But the topic may be another one of that name.
const mostDoubts = 200

func (p *Position) onValidated(asked int32, resp kmsg.Response, err error) {
	var epoch int32
	var end int64
	if err == nil {
		answer := &resp.(*kmsg.OffsetForLeaderEpochResponse).Topics[0].Partitions[0]
		epoch, end, err = answer.LeaderEpoch, answer.EndOffset, kerr.ErrorForCode(answer.ErrorCode)
	}
	switch {
	case err != nil || asked != p.part.leaderEpoch:
		p.again(needsValidation, err)
	case end < 0 && asked < p.Epoch() && p.doubts < mostDoubts:
		p.doubts++
		p.again(needsValidation, nil)
	case end < 0:
		p.phase = needsOffset // no epoch that old: start over
		p.prepare()
	default:
		p.agree(p.Agreed(epoch, end))
	}
}

// agree goes on at the offset up to which what was read is the leader's. If some of it is gone, the records before may be others
// too, of an epoch that the leader did not name: it is asked again, as a follower asks (KIP-279).
func (p *Position) agree(to int64) {
	if to == p.Offset {
		p.becomeFetching()
		return
	}
	p.consumer.all.moved(p.consumer, p, to)
	p.Back(to)
	if p.Epoch() < 0 {
		p.becomeFetching() // nothing of what was read is left
		return
	}
	p.phase = needsValidation
	p.prepare()
}

// again tries once more after a while, with newer metadata.
func (p *Position) again(needed phase, err error) {
	c := p.consumer
	if err != nil {
		c.failed(err)
	}
	if err != nil && !isSilence(err) && !kerr.IsRetriable(err) {
		c.all.unexpected(c.Name, p.part, err)
	}
	p.phase = needed
	p.pause()
}

// pause keeps the position from being fetched for a while.
func (p *Position) pause() {
	c := p.consumer
	c.refresh()
	if p.asleep {
		return
	}
	p.asleep = true
	c.Loop.After(RetryBackoff, func() {
		p.asleep = false
		p.prepare()
		if p.part.Leader >= 0 {
			c.fetcher(p.source()).poll()
		}
	})
}

// isFetched reports whether the position is to be fetched from a broker now.
func (p *Position) isFetched(from int32) bool {
	return p.phase == fetching && !p.asleep && p.source() == from && p.valid == p.part.leaderEpoch
}

// precedesGap reports whether the leader has no record between the position and its log's end.
func (p *Position) precedesGap(leader int32, end int64) bool {
	state := p.consumer.all.state
	return state != nil && p.Offset < end && state.Model().EndsWithGap(leader, p.part.ID, p.Offset)
}

// unsettled says in which partition the consumer is not at the end; empty if it is in all.
func (c *consumer) unsettled(cluster *cluster.Cluster) string {
	for _, p := range c.Positions {
		if p.phase == parked {
			continue
		}
		leader := cluster.Leader(p.part.ID)
		if leader == nil || !leader.Up() {
			return p.part.ID.String() + " has no leader"
		}
		if p.phase != fetching && c.all.schedule.Options.HasTier() { // see ReadAgain
			return fmt.Sprintf("%s has no position in %s", c.Name, p.part.ID)
		}
		part := leader.Broker.Replicas().Partition(p.part.ID)
		if end := part.HighWatermark(); p.Offset != end && !p.precedesGap(leader.ID, end) {
			return fmt.Sprintf("%s is at %d in %s, which ends at %d", c.Name, p.Offset, p.part.ID, end)
		}
		if epoch := part.LeaderEpoch(); p.valid != epoch { // the end of another log may be as far
			return fmt.Sprintf("%s has validated its position in %s under epoch %d, not under %d", c.Name, p.part.ID, p.valid, epoch)
		}
	}
	return ""
}
