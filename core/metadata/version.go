package metadata

import (
	"errors"
	"fmt"
)

// Version is a level of metadata.version. It decides in which version each record is written, so that the oldest Kafka that
// can run the level can read them all (Kafka's MetadataVersion).
type Version int16

// The levels that changed what records there are or what is in them, and the range that is known.
const (
	OldestVersion       Version = 7  // 3.3-IV3, the first of KRaft in production
	VersionScram        Version = 11 // 3.5-IV2: SCRAM credentials
	VersionTransactions Version = 13 // 3.6-IV1: metadata transactions (KIP-868)
	VersionTokens       Version = 14 // 3.6-IV2: delegation tokens
	VersionControllers  Version = 15 // 3.7-IV0: registrations of controllers (KIP-919)
	VersionDirectories  Version = 17 // 3.7-IV2: log directories of replicas (KIP-858)
	VersionELR          Version = 23 // 4.0-IV1: eligible leader replicas (KIP-966)
	VersionCordoned     Version = 30 // 4.3-IV0: cordoned log directories (KIP-1066)
	VersionNetworkACLs  Version = 32 // 4.4-IV1: ACLs for networks of hosts (KIP-1276)
	VersionUnregister   Version = 33 // 4.4-IV2: controllers are unregistered (KIP-1312)

	// DefaultVersion is that of new clusters.
	DefaultVersion Version = 30
	// LatestVersion is the highest whose records are all known.
	LatestVersion Version = 33
)

// versionNames are Kafka's, from OldestVersion on.
var versionNames = [...]string{
	"3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
	"3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1", "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2",
}

// String is Kafka's name for the level, as 4.3-IV0.
func (v Version) String() string {
	if v < OldestVersion || v > LatestVersion {
		return fmt.Sprintf("level %d", int16(v))
	}
	return versionNames[v-OldestVersion]
}

// ErrUnknownVersion is wrapped where a level is out of the range that is known.
var ErrUnknownVersion = errors.New("metadata: unknown metadata.version")

// Check answers ErrUnknownVersion for a level whose records this release may not know.
func (v Version) Check() error {
	if v >= OldestVersion && v <= LatestVersion {
		return nil
	}
	return fmt.Errorf("%w %d: this release supports %d (%s) to %d (%s)", ErrUnknownVersion, v, OldestVersion, OldestVersion, LatestVersion, LatestVersion)
}

// MetadataVersion is the level that the cluster runs. The log of a new cluster has none before its first records.
func (i *Image) MetadataVersion() Version {
	if v := Version(i.Feature(MetadataVersion)); v != 0 {
		return v
	}
	return DefaultVersion
}

// RecordVersion is the version in which records of a kind are written. Kinds that are not here have only one.
func (v Version) RecordVersion(key int16) int16 {
	switch key {
	case KeyRegisterBroker:
		return v.steps(8, VersionDirectories, VersionCordoned) + 1
	case KeyBrokerRegistrationChange:
		return v.steps(VersionDirectories, VersionCordoned) + 1
	case KeyPartition, KeyPartitionChange:
		return v.steps(VersionDirectories, VersionELR)
	}
	return 0
}

// steps counts the levels that v has reached.
func (v Version) steps(levels ...Version) (n int16) {
	for _, level := range levels {
		if v >= level {
			n++
		}
	}
	return n
}

// Has reports whether the level has records of a kind.
func (v Version) Has(key int16) bool {
	switch key {
	case KeyUserScramCredential, KeyRemoveUserScramCredential:
		return v >= VersionScram
	case KeyBeginTransaction, KeyEndTransaction, KeyAbortTransaction:
		return v >= VersionTransactions
	case KeyDelegationToken, KeyRemoveDelegationToken:
		return v >= VersionTokens
	case KeyRegisterController:
		return v >= VersionControllers
	case KeyClearElr:
		return v >= VersionELR
	case KeyUnregisterController:
		return v >= VersionUnregister
	}
	return true
}

// Fit removes from a record the fields that the level does not have. An image that replays the
// record itself then equals one that replays its bytes.
func (v Version) Fit(r Record) {
	switch r := r.(type) {
	case *RegisterBrokerRecord:
		v.fitDirs(&r.LogDirs, &r.CordonedLogDirs)
	case *BrokerRegistrationChangeRecord:
		v.fitDirs(&r.LogDirs, &r.CordonedLogDirs)
	case *PartitionRecord:
		v.fitReplicas(&r.Directories, &r.EligibleLeaderReplicas, &r.LastKnownElr)
	case *PartitionChangeRecord:
		v.fitReplicas(&r.Directories, &r.EligibleLeaderReplicas, &r.LastKnownElr)
	}
}

func (v Version) fitDirs(online, cordoned *[][16]byte) {
	if v < VersionDirectories {
		*online = nil
	}
	if v < VersionCordoned {
		*cordoned = nil
	}
}

func (v Version) fitReplicas(dirs *[][16]byte, elr, lastKnown *[]int32) {
	if v < VersionDirectories {
		*dirs = nil
	}
	if v < VersionELR {
		*elr, *lastKnown = nil, nil
	}
}
