package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// describe gives the cluster's settings as the records that a metadata log begins with: features, configs, quotas, ACLs and, if asked
// for, credentials. Topics are not among them.
func (b *backup) describe(m *Manifest) (records []metadata.Record, err error) {
	for _, ask := range []func() ([]metadata.Record, error){
		b.describeFeatures, b.describeQuotas, b.describeACLs,
	} {
		err := b.cluster.persist("describing the cluster", func() error {
			found, err := ask()
			records = append(records, found...)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	isCopied := map[string]bool{}
	for _, t := range m.Topics {
		isCopied[t.Name] = true
	}
	for _, c := range b.configs.records {
		if c.ResourceType != metadata.ResourceTopic || isCopied[c.ResourceName] {
			records = append(records, c)
		}
	}
	records = append(records, newNodeConfig(config.Default(), records).overrides(m.Topics)...)
	if b.o.Secrets != nil {
		secrets, err := b.o.Secrets()
		if err != nil {
			return nil, err
		}
		records = append(records, secrets...)
	}
	return records, nil
}

// unusedProducerIDs is how many producer ids a restored cluster passes over.
//
// Counter-example without it: a producer has got an id and has not written yet. The cluster is
// restored and gives the id to a second producer, which writes. Then the first one, which has lived
// through all that, writes: its records look like repetitions of the second one's, and are
// acknowledged and dropped.
const unusedProducerIDs = 1_000_000

func producerIDsAfter(last int64) metadata.Record {
	return &metadata.ProducerIdsRecord{NextProducerID: last + 1 + unusedProducerIDs}
}

// lastProducerID is the highest one that was copied, or -1.
func (b *backup) lastProducerID() int64 {
	last := int64(-1)
	for _, l := range b.logs {
		last = max(last, l.producer)
	}
	return last
}

func (b *backup) describeFeatures() ([]metadata.Record, error) {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "lockstepd", "1"
	resp, err := request[*kmsg.ApiVersionsResponse](b.cluster, seam.AnyBroker, req)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("describing the cluster's features: %w", err)
	}
	levels := map[string]int16{}
	for _, f := range resp.FinalizedFeatures {
		levels[f.Name] = f.MaxVersionLevel
	}
	if levels[metadata.MetadataVersion] == 0 {
		return nil, errors.New("the cluster does not report a metadata.version: it is not a " +
			"KRaft cluster")
	}
	records := []metadata.Record{&metadata.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: levels[metadata.MetadataVersion]}}
	delete(levels, metadata.MetadataVersion)
	delete(levels, "kraft.version") // of the quorum, not of its metadata
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		if levels[name] > 0 {
			records = append(records, &metadata.FeatureLevelRecord{Name: name, FeatureLevel: levels[name]})
		}
	}
	return records, nil
}

func (b *backup) describeQuotas() (records []metadata.Record, err error) {
	req := kmsg.NewPtrDescribeClientQuotasRequest() // no components: all
	resp, err := request[*kmsg.DescribeClientQuotasResponse](b.cluster, seam.AnyBroker, req)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("describing quotas: %w", err)
	}
	for _, e := range resp.Entries {
		var entity []metadata.EntityPart
		for _, part := range e.Entity {
			entity = append(entity, metadata.EntityPart{Type: part.Type, Name: part.Name})
		}
		for _, v := range e.Values {
			records = append(records, &metadata.ClientQuotaRecord{Entity: entity, Name: v.Key, Value: v.Value})
		}
	}
	return records, nil
}

func (b *backup) describeACLs() (records []metadata.Record, err error) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType, req.Operation, req.PermissionType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny, kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	resp, err := request[*kmsg.DescribeACLsResponse](b.cluster, seam.AnyBroker, req)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil, nil // there is no authorizer, and so there are no ACLs
	}
	if err != nil {
		return nil, fmt.Errorf("describing ACLs: %w", err)
	}
	for _, r := range resp.Resources {
		for _, a := range r.ACLs {
			acl := &auth.ACL{
				Type: auth.ResourceType(r.ResourceType), Name: r.ResourceName, Pattern: auth.PatternType(r.ResourcePatternType),
				Principal: a.Principal, Host: a.Host, Operation: auth.Operation(a.Operation), Permission: auth.Permission(a.PermissionType),
			}
			sum := sha256.Sum256(fmt.Appendf(nil, "%d %q %d %q %q %d %d", acl.Type, acl.Name, acl.Pattern, acl.Principal, acl.Host, acl.Operation, acl.Permission))
			acl.ID = [16]byte(sum[:16]) // clients are not told the one that it has
			records = append(records, &metadata.AccessControlEntryRecord{ACL: acl})
		}
	}
	return records, nil
}
