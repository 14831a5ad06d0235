package standby

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// In the time of one cut, a node reads the status of others pollsPerCut times.
const (
	pollsPerCut = 5
	cutsPerTidy = 10
	mostRemarks = 20
)

// FollowOptions say what a node follows.
type FollowOptions struct {
	Node
	Layout Layout
	Source backup.Options // without Host and Dir
	// Reserve is the space in bytes that records leave free in each log directory.
	Reserve int64
	Pace    time.Duration // from one cut to the next

	// Publish gets each state, when it is durable. Peers must serve the last one.
	Publish func(*State)
	// Warn gets what the operator must know and the status does not show.
	Warn func(text string)
	// Cutting is called before the lead begins a cut. It may be nil.
	Cutting func()
}

// follower is a Follow under way.
type follower struct {
	FollowOptions
	id     *Identity
	isNew  bool // the directories were empty
	store  *store
	source *backup.Follower
	saved  *State // on disk
	next   *State // with the changes after that

	peersNewest int64 // the highest id of a cut that the lead has seen on another node

	skipped skipped
	offered int64     // the lead's newest cut at the last cycle
	cycled  time.Time // when the last cycle began
	tidied  time.Time
	lacks   []string // the warnings of a promotion with the last settings
	planned string   // the settings that lacks is of
}

// Follow keeps a node's copy of the source current until Host.Sleep fails, and then returns nil. It
// outlasts all failures of the source and of other nodes once it has reached the source. The caller
// may repeat it after an error that is not permanent: the node's disk has failed, for example.
func Follow(o FollowOptions) error {
	o.Source.Host = o.Host
	f := &follower{FollowOptions: o}
	if err := f.identify(); err != nil {
		return err
	}
	loop, err := o.Host.StartCore(o.Dirs)
	if err != nil {
		return err
	}
	defer loop.Close()
	if err = f.start(loop); err == nil {
		err = f.run()
	}
	if f.store != nil && f.store.failed() != nil {
		return *f.store.failure.Load()
	}
	return err
}

// identify asks the source for its id, if the directories are new.
func (f *follower) identify() (err error) {
	if f.id, err = f.readFollowing(); err != nil && !errors.Is(err, ErrNoStandby) {
		return err
	}
	if f.id, err = f.checkDirs(f.id); err != nil {
		return err
	}
	for _, dir := range f.Dirs {
		if err := dir.Mkdir("."); err != nil {
			return err
		}
	}
	if f.id != nil {
		return nil
	}
	cluster, size, err := backup.Survey(f.Source)
	if err != nil {
		return err
	}
	f.id, f.isNew = &Identity{Source: cluster, Node: f.Config.NodeID, Layout: f.Layout}, true
	return f.checkRoom(f.Layout, size)
}

// readFollowing is ReadIdentity for a node whose promotion has not begun.
func (n *Node) readFollowing() (*Identity, error) {
	id, err := n.ReadIdentity()
	if err == nil && id.Promotion != nil {
		return nil, seam.AsPermanent(fmt.Errorf("the promotion of the standby in %s %w: run "+
			"lockstepd standby promote again", n.Dirs[0].Path(), ErrHalfPromoted))
	}
	return id, err
}

// ErrHalfPromoted is wrapped by the error for a node that a promotion has begun to change.
var ErrHalfPromoted = errors.New("has not finished")

func (f *follower) start(loop seam.Core) (err error) {
	if _, err := f.readFollowing(); err != nil && !errors.Is(err, ErrNoStandby) {
		return err // a promotion has had the directories meanwhile
	}
	if err := f.loadState(); err != nil {
		return err
	}
	if f.store, err = openStore(&f.Node, loop, f.Layout); err != nil {
		return err
	}
	f.store.space.reserve = f.Reserve
	if err := f.dropLacking(); err != nil {
		return err
	}
	if err := f.store.keep(f.saved.cuts()); err != nil {
		return err
	}
	f.source = backup.NewFollower(backup.FollowerOptions{
		Options: f.Source, Cluster: f.id.Source, Store: f.store, FindsCuts: f.isLead(),
		CaughtUp: f.next.CaughtUp,
	})
	f.Publish(f.saved)
	if err := f.save(); err != nil {
		return err
	}
	return f.store.startBackground()
}

func (f *follower) loadState() (err error) {
	// A killed follower may have renamed a state without an fsync.
	if err := f.Dirs[0].SyncDir("."); err != nil {
		return err
	}
	if f.saved, err = f.readState(f.id); errors.Is(err, errCorrupt) {
		f.Warn(fmt.Sprintf("%v: this node has no cut until it has caught up", err))
	} else if err != nil {
		return err
	}
	brokers := f.Layout.Brokers()
	if len(f.saved.Cuts) > 0 && !slices.Equal(brokers, f.saved.Brokers) {
		return seam.AsPermanent(fmt.Errorf("the cuts of this node are for brokers %v, not %v. To "+
			"change the brokers, stop all followers and run lockstepd standby resume on each node",
			f.saved.Brokers, brokers))
	}
	f.id.Layout, f.saved.Brokers = f.Layout, brokers
	f.next = f.saved.clone()
	f.lacks = f.saved.Warnings[:len(f.saved.Warnings)-len(f.saved.Remarks)-len(f.saved.Corrupt)]
	if f.isNew {
		f.next.CaughtUp = f.Host.Now().UTC().Truncate(time.Millisecond)
	}
	return f.markChanged(f.id)
}

// dropLacking drops the cuts whose records the disk has lost.
func (f *follower) dropLacking() error {
	for _, k := range f.saved.Cuts {
		what, err := f.store.lacking(f.saved.Content[k.ID])
		if err != nil {
			return err
		}
		if what != "" {
			f.Warn(fmt.Sprintf("this node has lost cut %d: %s", k.ID, what))
			f.next.drop(func(id int64) bool { return id == k.ID })
		}
	}
	return nil
}

func (f *follower) isLead() bool { return f.Layout.Lead().ID == f.Config.NodeID }

func (f *follower) run() error {
	step := f.stepAsPeer
	if f.isLead() {
		step = f.stepAsLead
	}
	for {
		if err := step(); err != nil {
			return err
		}
		wait := f.Pace / pollsPerCut
		if f.isLead() {
			wait = min(wait, f.Pace-f.Host.Now().Sub(f.cycled).Abs())
		}
		if f.Host.Sleep(max(wait, 0)) != nil {
			return f.store.close(-1)
		}
	}
}

func (f *follower) isCycleDue() bool { return f.Host.Now().Sub(f.cycled).Abs() >= f.Pace }

// cycle runs an attempt to copy, and notes its outcome. Its error ends Follow.
func (f *follower) cycle(attempt func() error) error {
	f.cycled = f.Host.Now()
	var failure error
	if f.next.Conflict == "" {
		failure = attempt()
	}
	if f.Host.Sleep(0) == nil { // an interruption is no failure
		f.next.Failure = textOf(failure)
	}
	for _, remark := range f.source.Remarks() {
		if len(f.next.Remarks) < mostRemarks && !slices.Contains(f.next.Remarks, remark) {
			f.next.Remarks = append(slices.Clip(f.next.Remarks), remark)
		}
	}
	f.next.Producer = max(f.next.Producer, f.source.Producer())
	news, err := f.store.takeNews()
	if err != nil {
		return err
	}
	f.next.Conflict = cmp.Or(f.next.Conflict, news.conflict)
	f.next.Overtaken += news.overtaken
	f.next.LastOvertaken = cmp.Or(news.lastOvertaken, f.next.LastOvertaken)
	return nil
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// keep adds a cut that the store has, with the latest settings.
func (f *follower) keep(id int64, c *backup.Cut) error {
	settings := f.source.Settings()
	name, err := writeSettings(f.Dirs[0], settings, f.next.Cuts)
	if err != nil {
		return err
	}
	f.next.add(Kept{
		ID: id, Taken: c.Taken, Moving: c.Moving, QuietSince: c.QuietSince, Settings: name,
		SettingsRead: settings.Read.UTC().Truncate(time.Millisecond),
	}, c)
	if f.next.CaughtUp = c.Taken; name != f.planned {
		f.planned, f.lacks = name, f.tryAdoption(c, settings)
	}
	return nil
}

// tryAdoption returns what a promotion would warn of, or fail with.
func (f *follower) tryAdoption(c *backup.Cut, s *backup.Settings) []string {
	a, err := backup.PlanAdoption(f.adoptOptions(f.id, c, s))
	if err != nil {
		return []string{"a promotion would fail: " + err.Error()}
	}
	if a.Refusal != nil {
		return append(a.Warnings, "a promotion would fail: "+a.Refusal.Error())
	}
	return a.Warnings
}

// save makes the changes durable, and only then lets the logs lose what no cut needs.
func (f *follower) save() error {
	f.next.Warnings = slices.Concat(f.lacks, f.next.Remarks, f.next.Corrupt)
	before := f.saved
	if reflect.DeepEqual(f.next.Status, before.Status) {
		return nil
	}
	if err := writeFile(f.Dirs[0], stateFile, f.next); err != nil {
		return err
	}
	f.saved, f.next = f.next, f.next.clone()
	f.Publish(f.saved)
	if err := f.store.keep(f.saved.cuts()); err != nil {
		return err
	}
	hasLeft := func(old Kept) bool {
		return !slices.ContainsFunc(f.saved.Cuts, func(k Kept) bool { return k.Settings == old.Settings })
	}
	if slices.ContainsFunc(before.Cuts, hasLeft) {
		return removeSettings(f.Dirs[0], f.saved.Cuts)
	}
	return nil
}

// saveAndTrim ends a cycle.
func (f *follower) saveAndTrim() (err error) {
	if err := f.save(); err != nil {
		return err
	}
	starts := map[logKey]int64{}
	if len(f.saved.Cuts) == 0 && f.saved.Failure != "" { // the disk may be full
		f.source.EachStart(func(p event.Partition, topicID [16]byte, start int64) {
			starts[logKey{p, topicID}] = start
		})
	}
	if err := f.store.trim(f.source.Follows, starts); err != nil {
		return err
	}
	if now := f.Host.Now(); now.Sub(f.tidied).Abs() >= cutsPerTidy*f.Pace {
		f.tidied = now
		f.next.Corrupt, err = f.store.tidy()
	}
	return err
}
