package api_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// startWith runs nodes of a cluster that an operator formatted with these features, and static voters in all but name.
func startWith(t *testing.T, size int, features map[string]int16, more ...metadata.Record) *cluster {
	return startFormatted(t, size, formattedWith(size, features, more...))
}

func formattedWith(size int, features map[string]int16, more ...metadata.Record) func(id int32) core.Formatting {
	var voters []raft.Voter
	for id := int32(1); id <= int32(size); id++ {
		at := raft.Endpoint{Name: "CONTROLLER", Host: "n" + string(rune('0'+id)), Port: controllerPort}
		voters = append(voters, raft.NewVoter(id, directoryOf(id), []raft.Endpoint{at}, at.Name))
	}
	records := []metadata.Record{&metadata.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: features[metadata.MetadataVersion]}}
	for _, name := range slices.Sorted(maps.Keys(features)) {
		if name != metadata.MetadataVersion {
			records = append(records, &metadata.FeatureLevelRecord{Name: name, FeatureLevel: features[name]})
		}
	}
	records = append(records, more...)
	return func(id int32) core.Formatting {
		return core.Formatting{ClusterID: "c", Dynamic: true, DirectoryID: directoryOf(id), Voters: voters, Metadata: records}
	}
}

func updateFeature(name string, level int16, way int8) *kmsg.UpdateFeaturesRequest {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version, req.TimeoutMillis = 2, 5000
	u := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	u.Feature, u.MaxVersionLevel, u.UpgradeType = name, level, way
	req.FeatureUpdates = append(req.FeatureUpdates, u)
	return req
}

// The data comes from Kafka 4.4's defaults. A broker joins a cluster although it does not serve all
// of its features, and shows them as they are. An operator can turn them off on either listener,
// but not on again.
func TestABrokerDoesWithoutStreamsGroups(t *testing.T) {
	format := formattedWith(1, map[string]int16{
		"metadata.version": 33, "group.version": 1, "transaction.version": 2, "share.version": 1, "streams.version": 1,
	})
	c := startFormatted(t, 1, format, "group.coordinator.rebalance.protocols=classic,consumer")
	x := c.dial(1, clientPort)
	_, features, finalized := versions(x)
	if top, known := features["streams.version"]; !known || top != 0 || finalized["share.version"] != 1 || finalized["metadata.version"] != 33 {
		t.Errorf("supported %v, finalized %v", features, finalized)
	}
	for name, port := range map[string]int{"streams.version": controllerPort} { // order: one is not about the other
		y := c.dial(1, port)
		c.code("downgrade", ask[*kmsg.UpdateFeaturesResponse](y, updateFeature(name, 0, 2)).ErrorCode, nil)
		c.until(name+" is off", func() bool { return c.nodes[0].broker.Image().Feature(name) == 0 })
		c.code("upgrade", ask[*kmsg.UpdateFeaturesResponse](y, updateFeature(name, 1, 1)).ErrorCode, kerr.InvalidUpdateVersion)
	}
}

// Kafka 4.4 formats with a level of share.version that this broker serves in part. It joins all the same.
func TestABrokerJoinsAClusterWithANewerLevelOfShareGroups(t *testing.T) {
	c := startWith(t, 1, map[string]int16{"metadata.version": 33, "group.version": 1, "share.version": 2})
	_, features, finalized := versions(c.dial(1, clientPort))
	if features["share.version"] < 1 || finalized["share.version"] != 2 {
		t.Errorf("supported %v, finalized %v", features, finalized)
	}
}

// A cluster that Kafka 3.4 formatted has no records of credentials, directories and eligible leaders. It gets them when its
// metadata.version is raised, while it runs.
func TestAnOldClusterIsUpgradedWhileItRuns(t *testing.T) {
	c := startWith(t, 2, map[string]int16{"metadata.version": 8})
	x := c.dial(1, clientPort)
	x.topicOf("t", 1, 2)
	alter := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	u := kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
	u.Name, u.Mechanism, u.Iterations, u.Salt, u.SaltedPassword = "alice", 1, 4096, []byte("salt"), []byte("password")
	alter.Upsertions = append(alter.Upsertions, u)
	c.code("SCRAM at 3.4", ask[*kmsg.AlterUserSCRAMCredentialsResponse](x, alter).Results[0].ErrorCode, kerr.UnsupportedVersion)
	c.code("ELR at 3.4", ask[*kmsg.UpdateFeaturesResponse](x, updateFeature("eligible.leader.replicas.version", 1, 1)).ErrorCode, kerr.InvalidUpdateVersion)
	img := c.nodes[0].broker.Image()
	if b, p := img.Broker(1), img.Topic("t").Partition(0); len(b.Dirs) != 0 || p.Dirs[0] != metadata.DirMigrating {
		t.Errorf("directories are known at 3.4: %x, %x", b.Dirs, p.Dirs)
	}
	c.code("upgrade", ask[*kmsg.UpdateFeaturesResponse](x, updateFeature("metadata.version", 30, 1)).ErrorCode, nil)
	c.until("the controller knows who has what where", func() bool {
		img := c.nodes[0].broker.Image()
		p := img.Topic("t").Partition(0)
		return len(img.Broker(1).Dirs) == 1 && len(img.Broker(2).Dirs) == 1 && p.Dir(1) == img.Broker(1).Dirs[0] && p.Dir(2) == img.Broker(2).Dirs[0]
	})
	c.code("SCRAM at 4.3", ask[*kmsg.AlterUserSCRAMCredentialsResponse](x, alter).Results[0].ErrorCode, nil)
	c.code("ELR at 4.3", ask[*kmsg.UpdateFeaturesResponse](x, updateFeature("eligible.leader.replicas.version", 1, 1)).ErrorCode, nil)
	c.code("back to 3.4", ask[*kmsg.UpdateFeaturesResponse](x, updateFeature("metadata.version", 8, 2)).ErrorCode, kerr.InvalidUpdateVersion)
}

func TestACredentialGivenAtFormattingIsThere(t *testing.T) {
	alice := &metadata.UserScramCredentialRecord{User: "alice", Mechanism: metadata.ScramSHA256, Salt: []byte{1}, StoredKey: []byte{2}, ServerKey: []byte{3}, Iterations: 4096}
	c := startWith(t, 1, map[string]int16{"metadata.version": 27, "eligible.leader.replicas.version": 1}, alice)
	img := c.nodes[0].broker.Image()
	if img.ScramCredential("alice", metadata.ScramSHA256) == nil || img.MetadataVersion().String() != "4.1-IV1" {
		t.Error("the metadata does not begin as the directory was formatted")
	}
	if v, ok := img.ConfigValue(metadata.ResourceBroker, "", "min.insync.replicas"); !ok || strings.TrimSpace(v) != "2" {
		t.Errorf("min.insync.replicas is %q with eligible leader replicas on", v)
	}
}
