package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/internal/fetchwindow"
	"github.com/lockstep/lockstep/core/internal/freelist"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/quota"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Fetch (key 1), versions 4 to 18, for consumers, followers and, on the controller's listener, the metadata log's
// voters and observers. Sessions are KIP-227's; topics are named by id from version 13; a wrong leader
// answers with the right one from 16 (KIP-951). From 11 consumers may read from followers, and are sent to one in their rack (KIP-392). The records themselves never pass through here: an
// answer holds regions of files or slices of memory.
func (k *call) fetch() {
	req := k.req.Body.(*kmsg.FetchRequest)
	if k.controllerSide {
		if k.isOnControllerConnection() {
			k.reportSignOfLife(req)
		}
		k.server.Quorum.HandleFetch(req, func(resp *wire.FetchResponse, release func()) {
			k.audit(resp)
			k.replyFetched(resp, release)
		})
		return
	}
	f := k.server.newFetchCall(k, req)
	if window, _ := fetchwindow.WindowOf(req); window > 0 {
		f.joinPipeline(window)
		return
	}
	k.conn.pipeline.onSingleFetch(f)
	if err := f.open(); err != nil {
		f.fail(err)
		return
	}
	k.server.Replicas.Fetch(k.server.Replicas.Hurried(f.cover(f.params())), f.onDone)
}

// cover lists the partitions to fetch, and adds them to the parameters.
func (f *fetchCall) cover(params replica.FetchParams) replica.FetchParams {
	if f.session != nil {
		f.coverSession(&params)
	}
	params.Entries = f.covered.Entries
	f.refuseUnauthorized(&params)
	return params
}

// fail rejects the request as a whole.
func (f *fetchCall) fail(err *kerr.Error) {
	k := f.call
	f.free()
	k.replyFetched(&wire.FetchResponse{ErrorCode: err.Code}, nil)
}

// reportSignOfLife tells the active controller that a registered broker fetches the metadata log.
// A copy of the broker's machine has the same node id, and so has the broker's next process.
func (k *call) reportSignOfLife(req *kmsg.FetchRequest) {
	c, id := k.server.Controller, max(req.ReplicaID, req.ReplicaState.ID)
	if !c.Active() {
		return
	}
	if b := c.Image().Broker(id); b != nil && !raft.IsFromOtherProcess(req, b.IncarnationID) {
		c.OnFetchConnection(id, k.conn)
		c.OnMetadataFetch(id)
	}
}

func fetchAPI() descriptor {
	return descriptor{
		handle: (*call).fetch,
		needs: access{ // followers and consumers
			auth.ClusterResource: auth.ClusterAction,
			auth.TopicResource:   auth.Read,
		},
		refuse: func(k *call, err *kerr.Error) {
			k.replyFetched(&wire.FetchResponse{ErrorCode: err.Code}, nil)
		},
		atStart: onControllerListener,
	}
}

func (k *call) replyFetched(resp *wire.FetchResponse, release func()) {
	k.countFetchErrors(resp)
	k.head, k.sending = wire.AppendFetch(k.head, k.sending, resp, k.req.Version, k.req.CorrelationID)
	k.replyRecords(k.sending, release)
}

// fetchCall is one Fetch on its way. It is used again for another.
type fetchCall struct {
	*call
	fetch       *kmsg.FetchRequest
	session     *session
	incremental bool
	isPipelined bool                 // see fetchPipeline
	window      fetchwindow.Response // memory for resp.Window
	covered     replica.SessionFetch // without a session, only its Entries are used
	resp        wire.FetchResponse
	audited     Fetched
	onDone      func([]wire.FetchPartition, func()) // complete, bound once
}

// Fetched is the response to a broker's Fetch as Env.AuditCall gets it. It also has the partitions
// that an incremental request or response omits, unless they are idle.
type Fetched struct {
	Entries []replica.FetchEntry
	Results []wire.FetchPartition // of each entry
	// Ends is nil unless a follower has several fetches in flight. It then has the offset up to which
	// each entry is sent. The entries and the time of arrival are those of the newest fetch.
	Ends []int64
}

func (s *Server) newFetchCall(k *call, req *kmsg.FetchRequest) *fetchCall {
	n := len(s.fetches) - 1
	if n < 0 {
		f := &fetchCall{call: k, fetch: req}
		f.onDone = f.complete
		return f
	}
	f := s.fetches[n]
	s.fetches = s.fetches[:n]
	f.call, f.fetch = k, req
	return f
}

// free makes f available for another request. It holds on to nothing of this one.
func (f *fetchCall) free() {
	s := f.server
	f.covered.End()
	for i := range f.resp.Topics {
		clear(f.resp.Topics[i].Partitions) // they hold on to chunks
	}
	f.resp.Topics, f.resp.NodeEndpoints = f.resp.Topics[:0], nil
	if f.resp.Window != nil {
		f.window, f.resp.Window = f.resp.Window, nil
	}
	f.call, f.fetch, f.session, f.incremental, f.isPipelined = nil, nil, nil, false, false
	s.fetches = freelist.Put(s.fetches, f, cap(f.covered.Entries))
}

// refuseUnauthorized marks the partitions that the client may not read: for a consumer those of some topics, for a follower
// that is no broker all.
func (f *fetchCall) refuseUnauthorized(params *replica.FetchParams) {
	if f.server.authorizer == nil {
		return
	}
	if params.IsRepair() && f.hasCluster() {
		return // a broker needs no permission to read topics
	}
	isFollower := f.isFollower()
	isBroker := isFollower && f.mayWithCluster()
	for i := range f.covered.Entries {
		e := &f.covered.Entries[i]
		isUnknown := e.Partition.Topic == "" // by its id, which is no secret
		if !isBroker && (isFollower || !isUnknown && !f.mayWithTopic(e.Partition.Topic)) {
			e.Refused = kerr.TopicAuthorizationFailed
		}
	}
}

// open finds or makes the session and lists what is to be fetched.
func (f *fetchCall) open() *kerr.Error {
	req, s := f.fetch, f.server
	if f.isFollower() && !f.mayWithCluster() {
		f.coverRequest() // without a session, for which a consumer's might go
		return nil
	}
	if req.Version < 7 || req.SessionEpoch == epochSessionless || req.SessionEpoch == epochNewSession {
		s.sessions.remove(req.SessionID) // a full fetch ends the session it names
		f.coverRequest()
		if req.Version >= 7 && req.SessionEpoch == epochNewSession {
			f.startSession()
		}
		return nil
	}
	x, err := s.sessions.find(req)
	if err != nil {
		return err
	}
	if x.pipeline != nil && x.owner != f.conn { // its pacer would get no acknowledgement
		s.sessions.remove(x.id)
		return kerr.FetchSessionIDNotFound
	}
	x.update(req, s)
	f.session, f.incremental = x, true
	return nil
}

// coverRequest takes the partitions from the request itself.
func (f *fetchCall) coverRequest() {
	for i := range f.fetch.Topics {
		t := &f.fetch.Topics[i]
		name := f.server.topicName(f.fetch, t)
		for j := range t.Partitions {
			f.covered.Entries = append(f.covered.Entries, fetchEntry(name, t.TopicID, &t.Partitions[j]))
		}
	}
}

// startSession makes a session of what the request names, if there is room for one.
func (f *fetchCall) startSession() {
	if f.server.Env.Buggify.Fires(buggify.SessionRefused) {
		return
	}
	x := f.server.sessions.create(f.conn, f.fetch)
	if x == nil {
		return
	}
	for i := range f.covered.Entries {
		x.put(f.covered.Entries[i])
	}
	if f.server.sessions.isFull(x) {
		f.server.sessions.remove(x.id)
		return
	}
	f.session = x
	f.acceptPipeline()
}

// coverSession takes the session's active partitions. After a change of the ACLs it takes all, so
// that each is authorized again.
func (f *fetchCall) coverSession(params *replica.FetchParams) {
	s, x := f.server, f.session
	if s.authorizer != nil {
		now := viewer{s.acls(), f.client.principal, f.client.host, f.client.isNode}
		if now != x.viewer {
			x.viewer = now
			x.parts.ActivateAll()
		}
	}
	if f.incremental && !f.isPipelined && (x.parts.Len() == 0 || s.sessions.isFull(x)) {
		s.sessions.remove(x.id) // nothing is left to remember, or too much
		f.session, f.incremental = nil, false
	}
	f.covered.Begin(&x.parts, params, s.topicNameByID)
}

// topicName is the name of a topic that a request names, or whose id it names.
func (s *Server) topicName(req *kmsg.FetchRequest, t *kmsg.FetchRequestTopic) string {
	if req.Version >= 13 {
		return s.topicNameByID(t.TopicID)
	}
	return t.Topic
}

// topicNameByID is empty for an unknown id; the replica manager answers UNKNOWN_TOPIC_ID for those.
func (s *Server) topicNameByID(id [16]byte) string {
	if t := s.topicByID(id); t != nil {
		return t.Name
	}
	return ""
}

func (f *fetchCall) params() replica.FetchParams {
	req, remembered := f.fetch, 0
	if f.session != nil {
		remembered = f.session.parts.Len()
	}
	p := replica.FetchParams{
		ReplicaID:     req.ReplicaID,
		ReplicaEpoch:  -1,
		IsStalled:     handover.IsStalledFetch(req),
		Room:          statelimit.RoomOf(&req.UnknownTags),
		MaxWait:       f.pollFor(req.MaxWaitMillis, remembered),
		MinBytes:      min(int(req.MinBytes), f.server.maxFetchBytes),
		MaxBytes:      min(int(req.MaxBytes), f.server.maxFetchBytes),
		ReadCommitted: req.IsolationLevel == 1,
		AnyReplica:    req.Version >= 11,
		Rack:          req.Rack,
		ByID:          req.Version >= 13,
	}
	if !f.isFollower() && !f.isQuotaExempt() {
		p.MaxBytes = int(min(int64(p.MaxBytes), f.server.quotas.Most(quota.Consume, f.quotaClient()))) // more would be throttled for sure
		p.MinBytes = min(p.MinBytes, p.MaxBytes)
	}
	if req.Version >= 15 {
		p.ReplicaID, p.ReplicaEpoch = req.ReplicaState.ID, req.ReplicaState.Epoch
	}
	p.AnyReplica = p.AnyReplica && p.ReplicaID < 0
	return p
}

func (f *fetchCall) complete(parts []wire.FetchPartition, release func()) {
	if f.isPipelined && f.session.pipeline == nil { // the session has ended during a read
		f.covered.End()
		release()
		f.fail(kerr.FetchSessionIDNotFound)
		return
	}
	if f.server.Env.AuditCall != nil {
		f.audited = Fetched{Entries: f.covered.Entries, Results: parts}
		for i := 0; f.isPipelined && i < len(parts); i++ {
			f.audited.Ends = append(f.audited.Ends, f.covered.Span(i, &parts[i]).To)
		}
		f.audit(&f.audited)
	}
	if ms := f.recordFetched(parts); ms > 0 {
		f.throttled(ms, release)
		return
	}
	k := f.call
	hints := endpoints{server: f.server, listener: f.listener}
	if f.session != nil && f.session.pipeline != nil {
		f.session.pipeline.onResponse(f, parts)
	}
	isEmpty := true
	for i := range parts {
		isEmpty = isEmpty && parts[i].RecordsLen == 0
		if f.session != nil && !f.covered.Respond(i, &parts[i]) && f.incremental {
			continue
		}
		f.add(&f.covered.Entries[i], &parts[i])
		if f.isPipelined {
			f.resp.Window = fetchwindow.Response(f.resp.Window).With(f.covered.Span(i, &parts[i]))
		}
		if !f.isFollower() { // which knows where brokers are
			hints.add(parts[i].CurrentLeader.ID)
		}
	}
	f.resp.SessionID = 0
	if f.session != nil {
		f.resp.SessionID = f.session.id
	}
	if f.req.Version >= 16 && len(hints.ids) > 0 {
		f.resp.NodeEndpoints = hints.forFetch()
	}
	if isEmpty {
		k.pauseEmptyPoll()
	}
	f.covered.End()
	k.replyFetched(&f.resp, release)
	f.free()
}

// throttled answers with nothing: neither records nor a change of the session. A session that was to begin does not.
func (f *fetchCall) throttled(ms int64, release func()) {
	k := f.call
	f.covered.End()
	if release != nil {
		release()
	}
	resp := wire.FetchResponse{ThrottleMs: throttleMs(ms)}
	if f.session != nil && f.incremental {
		resp.SessionID = f.session.id
	} else if f.session != nil {
		f.server.sessions.remove(f.session.id)
	}
	f.free()
	k.mute(ms)
	k.replyFetched(&resp, nil)
}

// isFollower reports whether a broker replicates.
func (f *fetchCall) isFollower() bool {
	if f.fetch.Version >= 15 {
		return f.fetch.ReplicaState.ID >= 0
	}
	return f.fetch.ReplicaID >= 0
}

// add appends a partition to the answer, under the topic before it if that is the same.
func (f *fetchCall) add(e *replica.FetchEntry, p *wire.FetchPartition) {
	if f.req.Version <= 5 && p.ErrorCode == kerr.KafkaStorageError.Code {
		p.ErrorCode = kerr.NotLeaderForPartition.Code // the other is unknown to older clients
	}
	if f.req.Version < 16 {
		p.CurrentLeader = wire.Leader{ID: -1, Epoch: -1}
	}
	switch p.ErrorCode {
	case kerr.UnknownTopicOrPartition.Code, kerr.UnknownTopicID.Code, kerr.TopicAuthorizationFailed.Code:
		p.AbortedTransactions = []wire.AbortedTransaction{} // not null, as Kafka where it does not come to look at a log
	}
	topics := f.resp.Topics
	n := len(topics)
	if n > 0 && topics[n-1].TopicID == e.TopicID && topics[n-1].Topic == e.Partition.Topic {
		topics[n-1].Partitions = append(topics[n-1].Partitions, *p)
		return
	}
	if n < cap(topics) {
		topics = topics[:n+1] // with the memory of its partitions
	} else {
		topics = append(topics, wire.FetchTopic{})
	}
	t := &topics[n]
	t.Topic, t.TopicID, t.Partitions = e.Partition.Topic, e.TopicID, append(t.Partitions[:0], *p)
	f.resp.Topics = topics
}
