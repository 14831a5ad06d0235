package coordinators

import (
	"cmp"
	"reflect"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The negative responses of group (I31) and transaction coordinators (I44): an error that denies a
// member, an epoch, a group or a producer was true at some time while the node handled the request.

// finding is what the model says about an error in the response to a question.
type finding uint8

const (
	unchecked finding = iota
	unfounded
	founded
)

// reconsider runs after each change of a node's model.
func (c *Causes) reconsider(n *server) {
	for _, k := range n.calls {
		for i := range k.questions {
			c.consider(n, &k.questions[i])
		}
	}
}

// allow checks some errors in the question's response. They are founded if isTrue holds once.
func (q *question) allow(isTrue bool, errors ...*kerr.Error) {
	for _, err := range errors {
		if q.errors[err.Code] = max(q.errors[err.Code], unfounded); isTrue {
			q.errors[err.Code] = founded
		}
	}
}

// consider notes the errors that the model allows now.
func (c *Causes) consider(n *server, q *question) {
	s := c.shardOf(n, q.topic, q.owner)
	switch {
	case s == nil:
	case q.topic == config.ConsumerOffsets:
		c.considerGroup(s, s.group(q.owner), q)
	default:
		t := s.txns[q.owner]
		q.allow(t == nil, kerr.TransactionalIDNotFound)
		q.allow(t == nil || t.Producer != q.producer, kerr.InvalidProducerIDMapping)
		q.allow(!q.isOf(t) && (q.producer != -1 || q.api != kmsg.InitProducerID),
			kerr.ProducerFenced, kerr.InvalidProducerEpoch)
		q.allow(!isOngoing(t), kerr.InvalidTxnState)
		q.allow(isPrepared(t) || isOngoing(t) && q.api == kmsg.InitProducerID,
			kerr.ConcurrentTransactions)
	}
}

func (c *Causes) considerGroup(s *shard, g *liveGroup, q *question) {
	kind := g.groupType()
	fits := q.protocol == kind || q.protocol == 0 && kind != event.ShareGroup
	isMember := g.has(q.member) && !c.declaration(g.id, q.member).isErratic &&
		(fits || q.protocol == event.ClassicGroup && kind == event.ConsumerGroup)
	replaces := func(o *question) bool { // a classic group responds before it reports that
		return o.joins && o.member == "" && o.instance == q.instance
	}
	q.allow(!g.isPresent() || !fits, kerr.GroupIDNotFound)
	q.allow(q.api == kmsg.ListGroups && g.createdBelow > s.replica.Trusted, kerr.GroupIDNotFound)
	q.allow(!isMember, kerr.UnknownMemberID)
	q.allow(q.instance != "" && (!isMember || s.isAsked(g.id, replaces)), kerr.FencedInstanceID)
	q.allow(!isMember || !g.isInEpoch(q.member, q.epoch),
		kerr.IllegalGeneration, kerr.FencedMemberEpoch, kerr.StaleMemberEpoch)
	q.allow(kind != event.ClassicGroup || g.isRebalancing, kerr.RebalanceInProgress)
	q.allow(!g.isEmpty(), kerr.NonEmptyGroup, kerr.GroupSubscribedToTopic)
	isUnstable := s.store.HasPending(g.id) || s.pendingUntil[g.id] > s.replica.Trusted
	q.allow(q.api == kmsg.OffsetFetch && isUnstable, kerr.UnstableOffsetCommit)
}

// checkErrors checks the error codes in a part of a response, and returns the part's own. All APIs
// use the same field names, and name a group or transactional id before its parts. The name of a
// field is slow to get, so it is read only for what may be an error.
func (c *Causes) checkErrors(n *server, k *call, part, outer reflect.Value) (code int16) {
	for i := range part.NumField() {
		switch f := part.Field(i); {
		case f.Kind() == reflect.Int16 && f.Int() > 0 && part.Type().Field(i).Name == "ErrorCode":
			code = int16(f.Int())
			c.checkError(n, k, ownerOf(cmp.Or(outer, part)), code)
		case f.Kind() == reflect.Slice && f.Len() > 0 && f.Index(0).Kind() == reflect.Struct:
			for j := range f.Len() {
				c.checkErrors(n, k, f.Index(j), cmp.Or(outer, f.Index(j)))
			}
		}
	}
	return code
}

func ownerOf(part reflect.Value) string {
	return cmp.Or(part.FieldByName("Group"), part.FieldByName("GroupID"),
		part.FieldByName("TransactionalID")).String()
}

func (c *Causes) checkError(n *server, k *call, owner string, code int16) {
	var asked *question
	for i := range k.questions {
		q := &k.questions[i]
		isItsError := q.owner == owner || len(k.questions) == 1 || q.api == kmsg.LeaveGroup
		if isItsError && int(code) < len(q.errors) && (asked == nil || q.errors[code] == founded) {
			asked = q
		}
	}
	if asked == nil || asked.errors[code] == unchecked {
		return
	}
	s, id := c.shardOf(n, asked.topic, asked.owner), judge.I31
	if asked.topic == config.TransactionState {
		id = judge.I44
	}
	if check := c.ledger.Compare(id); s != nil && asked.errors[code] == unfounded &&
		s.replica.Since <= k.began {
		c.fail(check, s, asked.owner, "responded with %s to %s for %q (member %q, epoch %d), "+
			"which its log and the earlier requests do not explain",
			kerr.TypedErrorForCode(code).Message, asked.api.Name(), asked.owner, asked.member,
			asked.epoch)
	}
}

// noteResponse learns the id and generation of a classic member, and when a session restarts.
func (c *Causes) noteResponse(n *server, k *call, resp kmsg.Response, code int16) {
	q := &k.questions[0]
	joined, isJoin := resp.(*kmsg.JoinGroupResponse)
	if isJoin {
		c.declare(q, joined.MemberID)
	}
	s := c.shardOf(n, q.topic, q.owner)
	if s == nil || !isJoin && !q.beats {
		return
	}
	switch g := s.group(q.owner); {
	case q.beats && (code == 0 || code == kerr.RebalanceInProgress.Code):
		g.heard[q.member] = max(g.heard[q.member], k.began)
	case isJoin && code == 0 && g.classic[joined.MemberID]:
		g.generation = max(g.generation, joined.Generation)
		c.reconsider(n)
	}
}
