package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// SeedKind is a kind of seed: a family of schedules with its own share of a campaign's CPU time.
type SeedKind struct {
	Name  string
	Share int    // of the CPU time of default seeds, in percent
	Has   string // what its schedules have, for the manual

	slots  slotRange // its seeds in each thousand; `lockstep fuzz --details` measures their share
	family family
	tiered bool              // each seed has tiered storage
	world  func(*smallWorld) // gives a small world its feature
}

// family selects the features that a kind's seeds may have. Families combine as bits.
type family uint8

const (
	smallFamily family = 1 << iota
	largeFamily
	availabilityFamily
	quietFamily
	failureFamily // it has only the features that keep the settings of P15
)

const (
	largeKind              = "large"
	largeTieredKind        = "large-tiered"
	availabilityKind       = "availability"
	availabilityTieredKind = "availability-tiered"
	quietKind              = "quiet"
)

// seedKinds is the table from which all seeds are drawn. The shares add up to 100. The first kind
// has the slots that no other kind takes.
var seedKinds = []SeedKind{
	{Name: largeKind, Share: 14, family: largeFamily,
		Has: "two to five brokers, up to nine partitions, any mix of features and faults"},
	{Name: largeTieredKind, Share: 4, slots: slotRange{0, 8},
		family: largeFamily, tiered: true,
		Has: "the same with tiered storage"},
	{Name: availabilityKind, Share: 5, slots: slotRange{8, 69},
		family: availabilityFamily,
		Has:    "a light load, and at most two long or permanent faults"},
	{Name: availabilityTieredKind, Share: 1, slots: slotRange{69, 75},
		family: availabilityFamily, tiered: true,
		Has: "the same with tiered storage"},
	{Name: quietKind, Share: 8, slots: slotRange{75, 153},
		family: quietFamily,
		Has:    "a silent machine, a broker that is half alive, or a corrupt segment"},

	{Name: "small-replication", Share: 3, slots: slotRange{153, 213},
		family: smallFamily, world: (*smallWorld).replication,
		Has: "leader changes, ISR changes and truncations"},
	{Name: "small-elections", Share: 3, slots: slotRange{213, 266},
		family: smallFamily, world: (*smallWorld).elections,
		Has: "outages of all replicas, eligible leader replicas and unclean elections"},
	{Name: "small-quorum", Share: 4, slots: slotRange{266, 338},
		family: smallFamily, world: (*smallWorld).metadataQuorum,
		Has: "controller elections and snapshots; in most seeds voters join and leave"},
	{Name: "small-storage", Share: 4, slots: slotRange{338, 397},
		family: smallFamily, world: (*smallWorld).storage,
		Has: "small segments, retention, DeleteRecords, log directories and disk faults"},
	{Name: "small-corruption", Share: 1, slots: slotRange{397, 423},
		family: smallFamily, world: (*smallWorld).corruption,
		Has: "a corrupt batch, which a consumer, a restart or the scrubber meets"},
	{Name: "small-compaction", Share: 2, slots: slotRange{423, 450},
		family: smallFamily, world: (*smallWorld).compaction,
		Has: "a compacted topic, with transactions in half of the seeds"},
	{Name: "small-reassignment", Share: 2, slots: slotRange{450, 484},
		family: smallFamily, world: (*smallWorld).reassignment,
		Has: "replicas that move, and a replication factor that changes"},
	{Name: "small-idempotence", Share: 1, slots: slotRange{484, 499},
		family: smallFamily, world: (*smallWorld).idempotence,
		Has: "idempotent producers that lose responses and retry"},
	{Name: "small-transactions", Share: 3, slots: slotRange{499, 550},
		family: smallFamily, world: (*smallWorld).transactions,
		Has: "transactional producers that commit, abort, crash and fence each other"},
	{Name: "small-exactly-once", Share: 3, slots: slotRange{550, 572},
		family: smallFamily, world: (*smallWorld).exactlyOnce,
		Has: "a group that copies records and commits its offsets in transactions"},
	{Name: "small-classic-group", Share: 3, slots: slotRange{572, 599},
		family: smallFamily, world: (*smallWorld).classicGroup,
		Has: "members of a classic group that join, leave, stall, crash and commit"},
	{Name: "small-consumer-group", Share: 3, slots: slotRange{599, 623},
		family: smallFamily, world: (*smallWorld).consumerGroup,
		Has: "the same with the consumer protocol (KIP-848), or with both protocols"},
	{Name: "small-share-group", Share: 3, slots: slotRange{623, 654},
		family: smallFamily, world: (*smallWorld).shareGroup,
		Has: "a share group; in some seeds with a dead-letter topic, or with transactions"},
	{Name: "small-streams-group", Share: 3, slots: slotRange{654, 682},
		family: smallFamily, world: (*smallWorld).streamsGroup,
		Has: "a streams group"},
	{Name: "small-tiering", Share: 7, slots: slotRange{682, 741},
		family: smallFamily, world: (*smallWorld).tiering, tiered: true,
		Has: "a tiered topic, and faults of the object store"},
	{Name: "small-recovery", Share: 3, slots: slotRange{741, 789},
		family: smallFamily, world: (*smallWorld).recovery,
		Has: "a procedure of disaster recovery, a lost volume or corrupt metadata"},
	{Name: "small-admin", Share: 2, slots: slotRange{789, 821},
		family: smallFamily, world: (*smallWorld).admin,
		Has: "an admin client that changes configs or features, or creates topics"},
	{Name: "small-security", Share: 4, slots: slotRange{821, 849},
		family: smallFamily, world: (*smallWorld).security,
		Has: "ACLs and credentials, delegation tokens, or nodes that authenticate to each other"},
	{Name: "small-every-api", Share: 3, slots: slotRange{849, 868},
		family: smallFamily, world: (*smallWorld).everyAPI,
		Has: "a client that sends every API in every version"},
	{Name: "small-pressure", Share: 2, slots: slotRange{868, 874},
		family: smallFamily, world: (*smallWorld).pressure,
		Has: "a disk that stays full, or a follower that hangs"},
	{Name: "small-failover", Share: 2, slots: slotRange{874, 908},
		family: smallFamily, world: (*smallWorld).failover,
		Has: "fast fail-over: a broker stops, crashes, or only seems to"},
	{Name: "small-damage", Share: 2, slots: slotRange{908, 920},
		family: smallFamily, world: (*smallWorld).damage,
		Has: "a file of a node is corrupted, replaced or removed"},

	{Name: "single-failure", Share: 3, slots: slotRange{920, 924},
		family: failureFamily,
		Has:    "three racks, a client with every operation, and a link, node or rack that fails"},
	{Name: "small-standby", Share: 2, slots: slotRange{924, 936},
		family: smallFamily, world: (*smallWorld).standby,
		Has: "a standby, with busy transactions, lost records, compaction or short retention"},
}

// SeedKinds returns the kinds of seed that the variant draws. The zero Variant draws all.
func (v Variant) SeedKinds() []SeedKind {
	admitted := slices.DeleteFunc(slices.Clone(seedKinds), func(k SeedKind) bool {
		return !v.admits(&k) || v.Kind != "" && !slices.Contains(v.kindNames(), k.Name)
	})
	if len(admitted) == 0 { // Check rejects such a variant
		v.Kind = ""
		return v.SeedKinds()
	}
	return admitted
}

// admits reports whether the other fields of the variant can apply to a kind. Only large seeds
// take any feature, and a variant that forces something draws another kind only if it names it.
func (v Variant) admits(k *SeedKind) bool {
	isAvailability := k.family == availabilityFamily || k.family == quietFamily
	switch {
	case v.Tiered && !k.tiered && k.family != quietFamily:
		return false
	case v.Availability:
		return isAvailability
	case k.family == largeFamily:
		return true
	case v.Ordinary && isAvailability:
		return false
	}
	plain := Variant{
		Kind: v.Kind, Ordinary: v.Ordinary, Strict: v.Strict, Rule: v.Rule, Checkers: v.Checkers,
		Model: v.Model, Safe: v.Safe,
	}
	if v.Kind != "" {
		plain.Length, plain.Tiered = v.Length, v.Tiered
	}
	return v == plain
}

func (v Variant) kindNames() []string { return strings.Split(v.Kind, ",") }

// Check rejects a Kind that names no kind of seed, and fields that contradict each other.
func (v Variant) Check() error {
	if v.Safe && (v.Unbounded || v.Rule == config.RuleKafka || v.Model == config.RuleKafka) {
		return errors.New("--safe cannot be combined with --unbounded or with Apache Kafka's rules")
	}
	if v.Rule != "" && v.Model != "" && v.Model != config.RuleKafka {
		return errors.New("--model lockstepd includes the election rule: give only one flag")
	}
	if v.Kind == "" {
		return nil
	}
	for _, name := range v.kindNames() {
		switch k := findSeedKind(name); {
		case k == nil:
			return fmt.Errorf("no kind of seed %q; there are: %s", name, seedKindNames(seedKinds))
		case !v.admits(k):
			others := v
			others.Kind = ""
			return fmt.Errorf("--kind %s cannot be combined with%s, which draws: %s",
				name, others.Flags(), seedKindNames(others.SeedKinds()))
		}
	}
	return nil
}

// findSeedKind returns nil for an unknown name.
func findSeedKind(name string) *SeedKind {
	for i := range seedKinds {
		if seedKinds[i].Name == name {
			return &seedKinds[i]
		}
	}
	return nil
}

func seedKindNames(kinds []SeedKind) string {
	names := make([]string, len(kinds))
	for i := range kinds {
		names[i] = kinds[i].Name
	}
	return strings.Join(names, ", ")
}

// least returns the variant without its Kind, unless the seed would be of another kind then.
func (v Variant) least(seed uint64) Variant {
	kind := v.KindOf(seed).Name
	if v.Kind = ""; v.KindOf(seed).Name != kind {
		v.Kind = kind
	}
	return v
}
