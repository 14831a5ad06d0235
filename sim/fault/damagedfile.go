package fault

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/checkers/repair"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/stale"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fileWitness is a Witness that can follow a node with a damaged file.
type fileWitness interface {
	Unrepaired(node int32) string
}

// fileDamage damages one file of a node, and then brings out what the node makes of it: the node
// starts, leads all its partitions, and the consumers read everything again. A running node does
// that before and after a restart. The node then has half the time to settle to make its logs
// whole.
type fileDamage struct {
	*procedure
	node  *cluster.Node
	file  File // as it was
	check repair.File

	// undescribed are the directories of the logs whose manifest lacked the last segment's first
	// batch at the crash. A foreign file in place of that segment is a limit of the promise.
	undescribed []string

	mustRestart bool
	nextAsk     scheduler.Instant // for the leaderships
}

func (p *procedure) damageFile(n *cluster.Node) bool {
	witness, ok := p.Chaos.witness.(fileWitness)
	d := &fileDamage{procedure: p, node: n}
	hasFewCopies := func(x *metadata.Partition) bool { return len(x.ISR) < 3 }
	o := &p.plan.Options
	state := cmp.Or(p.strike.Fault.State, pick(p.stream("state"), schedule.NodeStates...))
	isNoticed := p.repairs.Scrubs() &&
		(state != schedule.NodeRunning || o.Value(config.KeyVerifyFetches) == "true")
	if !ok || !isNoticed || !n.IsServing() || !p.allows(p.strike, n) || !p.mayReplace(n) ||
		slices.ContainsFunc(d.partitions(), hasFewCopies) || !p.claim(p.strike, "disk "+n.Name) {
		return false
	}
	p.callOperator()
	p.harms.Begin(harm.Harm{Kind: harm.DiskLost, Place: harm.Node(n.ID), Takes: harm.Synced})
	d.check = repair.File{Checker: p.repairs, Node: n, Harm: &harm.Harm{}}
	d.check.WrongLog = func() string { return witness.Unrepaired(n.ID) }
	whileDown := func() { d.damage(); d.startAfter(p.left()) }
	switch state {
	case schedule.NodeRunning:
		d.mustRestart = true
		d.damage()
		d.lead()
	case schedule.NodeStopped:
		p.shutDown([]*cluster.Node{n}, whileDown)
	default:
		p.await("the logs of "+n.Name+" to be idle", d.isIdle, func() {
			stop(n, schedule.OutageKills)
			whileDown()
		})
	}
	return true
}

// isIdle is false in the milliseconds in which a log changes its segments. No manifest describes
// those, so a crash then and a damage of just that file are a limit of the promise.
func (d *fileDamage) isIdle() bool {
	isIdle := true
	d.undescribed = nil
	if d.node.IsServing() && d.node.IsBroker() {
		d.node.Broker.Replicas().Partitions(func(p *replica.Partition) {
			isIdle = isIdle && (p.Log() == nil || !p.Log().IsOnline() || p.Log().IsIdle())
			if p.Log() != nil && !p.Log().IsDescribed() {
				d.undescribed = append(d.undescribed, p.Log().Partition().String())
			}
		})
	}
	return isIdle
}

func (d *fileDamage) damage() {
	f, files := d.strike.Fault, d.listFiles(d.node)
	for i, x := range files {
		if cluster.IsSegment(x.path) && x.end == 0 && slices.Contains(d.undescribed, path.Dir(x.path)) {
			files[i].foreign = nil
		}
	}
	d.strike.Files, d.strike.Past = files, stale.Of(d.node.Disks(), d.world.Now())
	if slices.Contains(schedule.StaleDamages, f.Damage) {
		d.makeStale()
		return
	}
	name, damage := f.File, f.Damage
	isOpen := name == "" || name == schedule.AnySegment
	if damage == "" || isOpen && damage != schedule.NoDamage {
		name, damage = drawDamage(d.stream("file"), files, *f)
	}
	if at := slices.IndexFunc(files, func(x File) bool { return x.Name == name }); at >= 0 {
		d.file = files[at]
	}
	d.check.Disk, d.check.Path = d.file.disk, d.file.path
	content, applies := d.file.Damaged(damage, f.Size)
	if d.file.disk == nil || !applies {
		d.strike.did = func() bool { return damage == schedule.NoDamage }
		return
	}
	dir := harm.Dir(d.node.ID, path.Dir(d.file.path)+"/")
	d.check.MayStop = path.Base(name) == "quorum-state" && damage == schedule.Unreadable ||
		d.file.path == storage.MetaPropertiesFile && !d.canRestoreIdentity(damage, content)
	switch disk, name := d.file.disk, d.file.path; damage {
	case schedule.RemovedFile:
		disk.Lose(name)
	case schedule.PurgedUnnoticed:
		disk.Lose("manifest-checkpoint")
		d.harms.Add(harm.Harm{Kind: harm.Purged, Place: dir.Offsets(0, d.file.end)})
		fallthrough
	case schedule.Purged:
		for _, name := range d.file.purged {
			disk.Lose(name)
		}
	case schedule.Unreadable:
		for pos := 0; pos < len(content); pos += sectorSize {
			d.check.Sectors = append(d.check.Sectors, disk.RotSector(name, int64(pos)))
		}
	default:
		disk.Overwrite(name, content)
		d.check.ExpectReport(damage, d.file.Content)
	}
	d.Note(d.node.ID, "file-damaged", name+": "+damage)
	d.beginHarm(dir, name)
	if damage == schedule.PurgedUnnoticed || !d.hasLogIn(dir) {
		d.beginSharedHarm(name)
	}
}

// canRestoreIdentity reports whether the node must write its damaged meta.properties again. It
// cannot tell a valid one with other ids from an operator's change.
func (d *fileDamage) canRestoreIdentity(damage string, content []byte) bool {
	_, isSaved := raft.SavedIdentity(d.file.disk.PeekDurable(raft.CommittedFile), d.node.ID)
	_, err := storage.ParseMetaProperties(content, nil)
	return isSaved && (err != nil || damage == schedule.RemovedFile || damage == schedule.Unreadable)
}

func (d *fileDamage) beginHarm(dir harm.Place, name string) {
	if ext := path.Ext(name); ext == ".index" || ext == ".timeindex" { // of one segment
		dir.From, _ = strconv.ParseInt(digits.FindString(path.Base(name)), 10, 64)
		dir.To = dir.From + 1
	}
	d.check.Harm = d.harms.Begin(harm.Harm{Kind: harm.DamagedFile, Place: dir, File: name})
}

func (d *fileDamage) beginSharedHarm(name string) {
	d.harms.Begin(harm.Harm{Kind: harm.DamagedShared, Place: harm.Node(d.node.ID), File: name})
}

func (d *fileDamage) hasLogIn(dir harm.Place) bool {
	hasIt := func(p *metadata.Partition) bool { return p.Key().String()+"/" == dir.Dir }
	return slices.ContainsFunc(d.partitions(), hasIt)
}

func (d *fileDamage) startAfter(delay time.Duration) {
	d.start([]*cluster.Node{d.node}, []time.Duration{delay}, d.lead)
}

// lead has the consumers read everything from the node. It begins again after a hand-over.
func (d *fileDamage) lead() {
	d.watch(d.node.Name+" to lead its partitions", d.takeLeaderships, func() {
		isRead := d.clients.Reread()
		isOver := func() bool { return !d.leads() || isRead() }
		d.watch("the consumers to read everything from "+d.node.Name, isOver, func() {
			switch {
			case !d.leads():
				d.lead()
			case d.mustRestart:
				d.mustRestart = false
				what := d.node.Name + " to repair its metadata log"
				d.watch(what, d.check.MetadataRepaired(), func() {
					d.shutDown([]*cluster.Node{d.node}, func() {
						d.watch("", happened, func() { d.startAfter(0) }) // the shutdown may fail
					})
				})
			default:
				d.awaitRepair()
			}
		})
	})
}

func (d *fileDamage) partitions() (all []*metadata.Partition) {
	if img := d.cluster.NewestImage(); img != nil {
		img.Partitions(func(p *metadata.Partition) bool {
			if p.HasReplica(d.node.ID) {
				all = append(all, p)
			}
			return true
		})
	}
	return all
}

func (d *fileDamage) isLedByOther(p *metadata.Partition) bool { return p.Leader != d.node.ID }

func (d *fileDamage) leads() bool { return !slices.ContainsFunc(d.partitions(), d.isLedByOther) }

// takeLeaderships makes the node the preferred leader of its partitions, and has it elected. It
// reports whether the node leads them all in a healthy cluster.
func (d *fileDamage) takeLeaderships() bool {
	n, now := d.node, d.world.Now()
	if d.leads() || now < d.nextAsk || !d.cluster.CaughtUp(n) {
		return d.leads() && d.cluster.Ailment() == ""
	}
	d.nextAsk = now.Add(LookEvery)
	ignore := client.AskerFunc(func(kmsg.Response, error) {}) // the metadata shows the result
	send := func(req kmsg.Request, _ func(kmsg.Response) int16) {
		d.operator.Send(n.ID, req, d.operator.Timeout, ignore, false)
	}
	for _, p := range d.partitions() {
		if at := slices.Index(p.Replicas, n.ID); at > 0 && len(p.Adding)+len(p.Removing) == 0 {
			send(client.ReassignRequest(p.Key(), slices.Concat(p.Replicas[at:], p.Replicas[:at])))
		}
		if d.isLedByOther(p) {
			send(client.ElectRequest(p.Key(), false))
		}
	}
	return false
}

func (d *fileDamage) awaitRepair() {
	d.watch(d.node.Name+" to repair its logs", d.check.LogsRepaired(), func() {
		d.harms.EndAll(harm.Damages|harm.DiskLost, harm.Node(d.node.ID))
		d.finish()
	})
}

// watch is await for a node that may stop. If it stops for its identity or its votes and names the
// file, the operator restores that.
func (d *fileDamage) watch(what string, holds func() bool, then func()) {
	d.await(what, func() bool { return d.failure() != "" || holds() }, func() {
		switch why, f := d.failure(), &d.file; {
		case why == "":
			then()
		case d.check.AllowsStop(why):
			d.check.MayStop, d.mustRestart = false, false
			stop(d.node, schedule.OutageKills)
			f.disk.Lose(f.path)
			if err := f.disk.Put(f.path, f.Content); err != nil {
				panic(cluster.HarnessError(err.Error()))
			}
			d.Note(d.node.ID, "file-restored", f.Name)
			d.startAfter(0)
		}
	})
}

// failure returns why the node has stopped, unless another fault may be the cause.
func (d *fileDamage) failure() string {
	isOther := func(k *Strike) bool { return k != d.strike && k.Strikes(d.node.Name) }
	if d.Lasts(isOther) {
		return ""
	}
	return d.node.Failure()
}
