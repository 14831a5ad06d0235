package schedule

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
)

// The small worlds in this file have a coordinator. Most of their faults meet its partition.

var (
	groupEvents = []event.Kind{
		event.MemberJoined, event.MemberLeft, event.MemberExpired, event.RebalanceBegan,
		event.RebalanceBegan, event.GroupAssigned, event.GroupAssigned, event.GroupStable,
		event.CoordinatorLoaded, event.Appended, event.Appended,
	}
	transactionEvents = []event.Kind{
		event.TransactionBegan, event.TransactionCommitted, event.TransactionCommitted,
		event.TransactionAborted, event.TransactionCompleted, event.CoordinatorLoaded, event.Appended,
	}
	coordinatorFaults = []Kind{
		Kill, PowerLoss, IsolateNodes, Pause, CleanRestart, ElectLeader, Clog, SlowDisk,
	}
)

// coordinate aims the faults at a coordinator.
func (w *smallWorld) coordinate(home event.Partition, events []event.Kind) {
	w.focus, w.events, w.kinds, w.isCalm = home, events, coordinatorFaults, true
}

// addTransactionLog adds the transaction coordinator, and has the consumer read committed records.
func (w *smallWorld) addTransactionLog() {
	o := w.o
	o.Transactions = PlainTransactions()
	o.Transactions.Version = pick(w.Rand, 2, 2, 1)
	o.Transactions.Log.SegmentBytes = pick[int64](w.Rand, 1<<20, 12<<10)
	for i := range o.Consumers {
		o.Consumers[i].Committed = true
	}
	o.armTransactions(w.seed)
}

func (w *smallWorld) addTransactions() {
	w.addTransactionLog()
	x := PlainTxn()
	x.Twins = pick(w.Rand, 1, 1, 2)
	x.IDs = pick(w.Rand, 1, 3-x.Twins)
	x.Interval, x.Hold = pickMillis(w.Rand, 100, 300, 300), pickMillis(w.Rand, 0, 0, 300, 2000)
	x.Timeout, x.Delivery = pickMillis(w.Rand, 1000, 3000), pickMillis(w.Rand, 1500, 5000)
	x.Aborts, x.Churn = pick(w.Rand, 1, 2, 4), pickMillis(w.Rand, 0, 1000, 3000)
	x.Old = w.o.Transactions.Version >= 2 && w.IntN(5) == 0
	w.o.Txns = []TxnOptions{x}
	for i := range w.o.TxnWriterCount() {
		w.clients = append(w.clients, TransactorName(i))
	}
}

// transactions aims at the coordinator, or at the partition that gets the markers.
func (w *smallWorld) transactions() {
	w.addTransactions()
	w.o.Producers[0].Interval = time.Second
	w.o.Consumers[0].Asks = pickMillis(w.Rand, 0, 500)
	w.coordinate(w.o.transactionPartition(TransactionalID(0)), transactionEvents)
	if w.IntN(2) == 0 {
		w.focus, w.kinds = firstPartition(w.topic()), []Kind{FailingDisk, PowerLoss, Kill, ElectLeader}
		w.topic().SegmentBytes = pick[int64](w.Rand, 1<<20, 4<<10)
	}
	if w.inTurn(6) == 0 { // the index of aborted transactions cannot be written
		w.isStaged = true
		w.stage(Fault{
			Kind: FailingDisk, Size: FailedAside + txnIndexFile, At: w.drawStart(), For: 3 * time.Second,
			Target: of(RoleLeader, firstPartition(w.topic())),
		})
	}
}

// addGroup adds a group whose members crash, leave or stall about once a second. The topic gets
// enough partitions for an assignment to change.
func (w *smallWorld) addGroup() *GroupOptions {
	o := w.o
	w.addOffsets()
	w.topic().Partitions = pick(w.Rand, 2, 3)
	g := PlainGroup()
	g.Members, g.Static = pick(w.Rand, 2, 3, 3), w.IntN(3) == 0
	g.Session, g.Rebalance = pickMillis(w.Rand, 500, 1000, 1500), pickMillis(w.Rand, 300, 1000, 2000)
	g.Commit, g.Churn = pickMillis(w.Rand, 200, 500, 500), pickMillis(w.Rand, 700, 1500, 3000, 3000, 0)
	o.Groups = []GroupOptions{g}
	for i := range g.Members {
		w.clients = append(w.clients, MemberName(i))
	}
	return &o.Groups[0]
}

func (w *smallWorld) addOffsets() {
	w.o.Offsets = PlainOffsets()
	w.o.Offsets.SegmentBytes = pick[int64](w.Rand, 1<<20, 12<<10)
	w.o.Producers[0].Interval = 200 * time.Millisecond
	w.coordinate(firstPartition(&w.o.Offsets), groupEvents)
}

func (w *smallWorld) classicGroup() {
	g := w.addGroup()
	if g.Version = pick(w.Rand, 3, 4, 5, 7, 9, 9); g.Static {
		g.Version = max(g.Version, FirstStaticVersion)
	}
	w.o.Consumers = nil
	w.o.drawDeaths(w.seed)
}

func (w *smallWorld) consumerGroup() {
	g := w.addGroup()
	g.Protocol = pick(w.Rand, NativeProtocol, NativeProtocol, BothProtocols)
	if w.IntN(2) == 0 { // members can change their subscriptions
		second := *w.topic()
		second.Name, second.Partitions = "t1", 1
		w.o.Topics = append(w.o.Topics, second)
	}
	w.o.Consumers = nil
	w.o.drawDeaths(w.seed)
}

// exactlyOnce aims at the group's coordinator or at that of the transactions.
func (w *smallWorld) exactlyOnce() {
	g := w.addGroup()
	w.addTransactionLog()
	w.topic().Partitions = 2
	g.Into, g.Timeout, g.Besides = w.topic().Name, pickMillis(w.Rand, 1000, 3000), w.IntN(3) == 0
	for i := range w.o.TransactorCount() {
		w.clients = append(w.clients, TransactorName(i))
	}
	w.events = append([]event.Kind{event.RebalanceBegan, event.GroupAssigned}, transactionEvents...)
	w.focus = pick(w.Rand, w.focus, firstPartition(&w.o.Transactions.Log))
	if w.inTurn(3) == 0 { // the group rebalances while its offsets wait for a marker
		g.Churn, g.Static = 700*time.Millisecond, false
		w.messageFails(HoldMessage, "WriteTxnMarkers", 1500*time.Millisecond)
	}
}

// shareGroup aims at the partition, at the share coordinator or at the group coordinator.
func (w *smallWorld) shareGroup() {
	o := w.o
	w.addOffsets()
	o.Shares, o.Consumers = PlainShares(), nil
	o.Shares.Members, o.Shares.Lock = pick(w.Rand, 2, 3), time.Second
	switch w.inTurn(4) {
	case 0:
		o.Shares.Letters = PlainLetters()
	case 1:
		w.addTransactions()
	case 2:
		o.Shares.Letters, o.Producers[0].Interval = PlainLetters(), 100*time.Millisecond
		w.messageFails(LoseMessage, "Produce"+responseSuffix, 0)
	}
	for i := range o.Shares.Members {
		w.clients = append(w.clients, SharerName(i))
	}
	data, state := firstPartition(w.topic()), firstPartition(&o.Shares.Log)
	w.focus = pick(w.Rand, data, data, state, state, w.focus)
	w.events = []event.Kind{
		event.Appended, event.Appended, event.HighWatermark, event.BecameLeader,
		event.CoordinatorLoaded, event.MemberJoined, event.GroupAssigned,
	}
}

func (w *smallWorld) streamsGroup() {
	w.addOffsets()
	g := PlainGroup()
	g.Members, g.Commit = 1, 2*time.Second
	w.o.Groups, w.o.Consumers = []GroupOptions{g}, nil
	w.o.Producers[0].Interval, w.o.Cluster.Threads = time.Second, pick(w.Rand, 2, 3)
	if w.inTurn(2) == 0 {
		w.responsesComeLate()
	}
}
