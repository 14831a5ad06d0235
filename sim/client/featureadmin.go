package client

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/model"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// featureAdmin upgrades and downgrades features (KIP-584). I37 compares the controller's decisions
// with model.FeatureUpdate, and the levels that brokers report with their metadata.
type featureAdmin struct {
	*administrator
	features []feature
	// keepsVoters: no fault replaces a voter or its disk, for which the operator's steps depend on
	// kraft.version.
	keepsVoters bool
}

type feature struct {
	name   string
	levels []int16 // to request; the last one is above every supported level
	needed bool    // the run relies on the feature, so the admin only validates its downgrades
}

func newFeatureAdmin(a *administrator) func() {
	o, x := &a.all.schedule.Options, &featureAdmin{administrator: a}
	has := func(k schedule.Kind) bool {
		return slices.ContainsFunc(a.all.schedule.Faults, func(f schedule.Fault) bool { return f.Kind == k })
	}
	x.keepsVoters = !slices.ContainsFunc(a.all.schedule.Faults, func(f schedule.Fault) bool {
		return f.Kind.IsProcedure() ||
			f.Kind.Has(schedule.TakesDisk|schedule.TakesMetadata|schedule.SpoilsDisk)
	})
	x.features = []feature{
		{"transaction.version", []int16{0, 1, 2, 3}, o.HasTransactions()},
		{"share.version", []int16{0, 1, 2, 3}, o.HasShares()},
		{"streams.version", []int16{0, 1, 2}, o.Cluster.Threads > 0},
	}
	if has(schedule.UpgradeCluster) { // that fault updates the other features
		return x.step
	}
	latest := int16(metadata.LatestVersion)
	versions := feature{name: model.MetadataVersion,
		levels: []int16{22, latest - 4, latest - 3, latest - 2, latest - 1, latest, latest + 1}}
	x.features = append(x.features, versions, versions,
		feature{"group.version", []int16{0, 1, 2}, o.HasNatives()})
	if !has(schedule.UpdateFeatures) {
		x.features = append(x.features, feature{model.ELRVersion, []int16{0, 1, 2}, true})
	}
	return x.step
}

func (x *featureAdmin) step() {
	switch n, at := x.readyBroker(), x.rand.IntN(8); {
	case at < 2:
		x.describe(n)
	case at < 3:
		x.updateKRaftVersion(n)
	default:
		x.update(n, draw(x.administrator, x.features...))
	}
}

// updateKRaftVersion turns static voters into dynamic ones (KIP-853), or tries to undo that. The
// quorum keeps this level, and may reject an upgrade until it has heard from all voters.
func (x *featureAdmin) updateKRaftVersion(n *cluster.Node) {
	u := model.FeatureUpdate{Name: model.KRaftVersion, To: draw[int16](x.administrator, 0, 1, 1, 2), Max: 1}
	way := int8(Upgrade)
	if u.Downgrade = u.To == 0; u.Downgrade {
		way = UnsafeDowngrade
	}
	req, code := FeatureRequest(u.Name, u.To, way)
	req.(*kmsg.UpdateFeaturesRequest).ValidateOnly = !x.keepsVoters
	metadataWrite[int16]{req: req, code: code, effects: effectsOf(req),
		read: func(*metadata.Image) int16 { return x.all.cluster.Controller().Broker.Raft().KRaftVersion() },
		compare: func(resp kmsg.Response, before, after int16) {
			u.From = before
			x.compareUpdate(n.ID, u, after, func(u model.FeatureUpdate) string {
				return judgeUpdate(u, code(resp) == 0, true, !x.keepsVoters, after)
			})
		},
	}.send(x.administrator, n)
}

// featureState is what the controller knows of a feature.
type featureState struct {
	level, min, max, metadataVersion int16
	allRegistered                    bool // otherwise the controller may reject any update
}

func (x *featureAdmin) stateOf(name string, img *metadata.Image) featureState {
	s := featureState{level: img.Feature(name), max: math.MaxInt16, allRegistered: true,
		metadataVersion: img.Feature(model.MetadataVersion)}
	narrow := func(features []metadata.SupportedFeature) bool {
		supported := metadata.SupportedFeature{} // only level 0, unless the node lists the feature
		for _, f := range features {
			if f.Name == name {
				supported = f
			}
		}
		s.min, s.max = max(s.min, supported.Min), min(s.max, supported.Max)
		return true
	}
	img.Brokers(func(b *metadata.Broker) bool { return narrow(b.Features) })
	img.Controllers(func(c *metadata.Controller) bool { return narrow(c.Features) })
	for _, n := range x.all.cluster.Controllers() {
		s.allRegistered = s.allRegistered && img.Controller(n.ID) != nil
	}
	return s
}

func (x *featureAdmin) update(n *cluster.Node, f feature) {
	const safeDowngrade = 2
	to := draw(x.administrator, f.levels...)
	way := draw[int8](x.administrator, Upgrade, Upgrade, safeDowngrade, UnsafeDowngrade)
	req, code := FeatureRequest(f.name, to, way)
	validateOnly := x.rand.IntN(6) == 0 || f.needed && way != Upgrade
	req.(*kmsg.UpdateFeaturesRequest).ValidateOnly = validateOnly
	metadataWrite[featureState]{req: req, code: code, effects: effectsOf(req),
		read: func(img *metadata.Image) featureState { return x.stateOf(f.name, img) },
		compare: func(resp kmsg.Response, before, after featureState) {
			level := after.level
			after.level = before.level
			if f.name == model.MetadataVersion {
				after.metadataVersion = before.metadataVersion
			}
			if x.exempt(judge.MetadataChanged, after != before) {
				return // a node has registered meanwhile
			}
			u := model.FeatureUpdate{Name: f.name, From: before.level, To: to, Downgrade: way != Upgrade,
				Min: before.min, Max: before.max, MetadataVersion: before.metadataVersion}
			// The controller rejects even level 0 of a feature that it does not know.
			mayReject := !before.allRegistered || before.max == 0
			x.compareUpdate(n.ID, u, level, func(u model.FeatureUpdate) string {
				return judgeUpdate(u, code(resp) == 0, mayReject, validateOnly, level)
			})
		},
	}.send(x.administrator, n)
}

// levelSet is the effect of an update.
type levelSet struct {
	feature string
	level   int16
}

func effectsOf(req kmsg.Request) []any {
	update := req.(*kmsg.UpdateFeaturesRequest)
	if update.ValidateOnly {
		return nil
	}
	return []any{levelSet{update.FeatureUpdates[0].Feature, update.FeatureUpdates[0].MaxVersionLevel}}
}

// compareUpdate reports what inspect finds wrong with an update that left a level, unless a late
// copy of an earlier update came just before or after it.
func (x *featureAdmin) compareUpdate(
	broker int32, u model.FeatureUpdate, level int16, inspect func(model.FeatureUpdate) string,
) {
	wrong := inspect(u)
	if wrong != "" && isLateEffect(x.administrator, func(e levelSet) bool {
		second := u
		second.From = e.level
		cameLast := e.level == level && level != u.From
		return e.feature == u.Name && (cameLast || inspect(second) == "")
	}) {
		wrong = ""
	}
	x.report(broker, wrong)
}

// judgeUpdate returns what is wrong with the result of an update; empty if nothing is. level is the
// feature's level afterwards.
func judgeUpdate(u model.FeatureUpdate, accepted, mayReject, validateOnly bool, level int16) string {
	what, want := fmt.Sprintf("the update of %s from %d to %d", u.Name, u.From, u.To), u.From
	if accepted && !validateOnly {
		want = u.To
	}
	switch refusal := u.Refusal(); {
	case accepted && refusal != "":
		return what + " was accepted, though " + refusal
	case !accepted && refusal == "" && !mayReject:
		return what + " was rejected, though all nodes support it"
	case level != want:
		return fmt.Sprintf("%s left the level at %d instead of %d", what, level, want)
	}
	return ""
}

func (x *featureAdmin) describe(n *cluster.Node) {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version, req.ClientSoftwareName, req.ClientSoftwareVersion = 4, "lockstep-sim", "1"
	x.query(x.Client, n, req, func(resp kmsg.Response, img *metadata.Image) {
		levels := map[string]int16{}
		for _, f := range resp.(*kmsg.ApiVersionsResponse).FinalizedFeatures {
			levels[f.Name] = f.MaxVersionLevel
		}
		wrong := ""
		for _, f := range x.features {
			if got, want := levels[f.name], img.Feature(f.name); got != want {
				wrong = fmt.Sprintf("ApiVersions returned %s %d, but the broker's metadata has %d",
					f.name, got, want)
			}
		}
		x.report(n.ID, wrong)
	})
}
