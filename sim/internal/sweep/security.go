package sweep

import (
	"strconv"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// No client has these names or this address, so their quotas, credentials and ACLs affect none.
const (
	scratchAddress   = "192.0.2.1"
	scratchPrincipal = "User:" + scratch + "-user"
)

func (d *draw) user() string { return scratch + "-user-" + pick(d, "a", "b", "c") }

type (
	quotaOp     = kmsg.AlterClientQuotasRequestEntryOp
	quotaEntity = kmsg.AlterClientQuotasRequestEntryEntity
)

func alterQuotas(d *draw, req *kmsg.AlterClientQuotasRequest) {
	for i := range req.Entries {
		e := &req.Entries[i]
		user := metadata.EntityPart{Type: "user", Name: kmsg.StringPtr(d.user())}
		client := metadata.EntityPart{Type: "client-id", Name: kmsg.StringPtr(d.user())}
		address := metadata.EntityPart{Type: "ip", Name: kmsg.StringPtr(scratchAddress)}
		entity := pick(d, []metadata.EntityPart{user}, []metadata.EntityPart{client},
			[]metadata.EntityPart{client, user}, []metadata.EntityPart{{Type: "client-id"}, user},
			[]metadata.EntityPart{address})
		op := quotaOp{Value: float64(1000 + d.unique()), Remove: d.oneIn(5)}
		op.Key = pick(d, "producer_byte_rate", "consumer_byte_rate", "request_percentage",
			"controller_mutation_rate")
		if entity[0] == address {
			op.Key = "connection_creation_rate"
		}
		if d.oneIn(3) {
			entity, op.Key, op.Value = d.ownQuota()
		}
		e.Entity, e.Ops = nil, []quotaOp{op}
		for _, p := range entity {
			e.Entity = append(e.Entity, quotaEntity{Type: p.Type, Name: p.Name})
		}
		if d.spoil(3) {
			d.spoilQuota(e)
		}
		what := "the quotas of " + strconv.Quote(metadata.EntityKey(entity))
		d.expect(e, what, func(img *metadata.Image) bool {
			value, isSet := 0.0, false
			if q := img.ClientQuota(entity); q != nil {
				value, isSet = q.Value(op.Key)
			}
			return op.Remove && !isSet || !op.Remove && value == op.Value
		})
	}
}

// ownQuota limits the sweep's own client id, so little that no response is late for long.
func (d *draw) ownQuota() (entity []metadata.EntityPart, key string, value float64) {
	entity = []metadata.EntityPart{{Type: "client-id", Name: kmsg.StringPtr(ClientID)}}
	if d.oneIn(3) {
		return entity, pick(d, "consumer_byte_rate", "request_percentage"), float64(1e6 + d.unique())
	}
	return entity, "controller_mutation_rate", 1 + float64(d.unique())/1024
}

func (d *draw) spoilQuota(e *kmsg.AlterClientQuotasRequestEntry) {
	if d.invalid = append(d.invalid, e); d.oneIn(2) {
		e.Ops = append(e.Ops, pick(d, e.Ops[0], quotaOp{Key: scratch, Value: 1},
			quotaOp{Key: "producer_byte_rate", Value: pick(d, -1, 0.5, 1e30)}))
		return
	}
	e.Entity = append(e.Entity, pick(d, quotaEntity{Type: scratch},
		quotaEntity{Type: "user", Name: new(string)},
		quotaEntity{Type: "ip", Name: kmsg.StringPtr("no address")}))
}

func quotasRequest(d *draw, req *kmsg.DescribeClientQuotasRequest) {
	req.Components = req.Components[:min(len(req.Components), 2)]
	for i := range req.Components {
		c := &req.Components[i]
		c.EntityType = []string{"user", "client-id"}[i]
		if d.oneIn(4) {
			c.EntityType = pick(d, "ip", "client-id", scratch)
		}
		c.MatchType, c.Match = kmsg.QuotasMatchType(d.rand.IntN(3)), nil
		if c.MatchType == kmsg.QuotasMatchTypeExact != d.spoil(8) {
			c.Match = kmsg.StringPtr(d.user())
		}
		if c.EntityType == scratch || (c.MatchType == kmsg.QuotasMatchTypeExact) != (c.Match != nil) {
			d.invalid = append(d.invalid, req)
		}
	}
}

func alterCredentials(d *draw, req *kmsg.AlterUserSCRAMCredentialsRequest) {
	req.Deletions = req.Deletions[:min(len(req.Deletions), d.rand.IntN(2))]
	for i := range req.Deletions {
		x := &req.Deletions[i]
		x.Name, x.Mechanism = d.user(), pick[int8](d, 1, 2)
		d.expect(x, "the credentials of "+x.Name, func(img *metadata.Image) bool {
			return img.ScramCredential(x.Name, x.Mechanism) == nil
		})
	}
	for i := range req.Upsertions {
		x := &req.Upsertions[i]
		x.Name, x.Mechanism, x.Iterations = d.user(), pick[int8](d, 1, 2), auth.MinIterations
		x.Salt, x.SaltedPassword = []byte(strconv.FormatInt(d.unique(), 10)), []byte(scratch)
		if d.spoil(3) {
			d.invalid = append(d.invalid, x)
			pick(d, func() { x.Name = "" }, func() { x.Mechanism = 3 }, func() { x.SaltedPassword = nil },
				func() { x.Iterations = pick[int32](d, -1, auth.MinIterations-1, auth.MaxIterations+1) })()
		}
		d.expect(x, "the credentials of "+x.Name, func(img *metadata.Image) bool {
			c := img.ScramCredential(x.Name, x.Mechanism)
			return c != nil && string(c.Salt) == string(x.Salt)
		})
	}
}

func credentialsRequest(d *draw, req *kmsg.DescribeUserSCRAMCredentialsRequest) {
	for i := range req.Users {
		req.Users[i].Name = d.user()
	}
}

func createACLs(d *draw, req *kmsg.CreateACLsRequest) {
	for i := range req.Creations {
		c := &req.Creations[i]
		*c = kmsg.CreateACLsRequestCreation{
			ResourceType:        pick[kmsg.ACLResourceType](d, 2, 3, 5),
			ResourceName:        scratch + "-" + strconv.FormatInt(d.unique(), 10),
			ResourcePatternType: pick[kmsg.ACLResourcePatternType](d, 3, 4),
			Principal:           scratchPrincipal, Host: pick(d, "*", scratchAddress),
			Operation:      pick[kmsg.ACLOperation](d, 2, 3, 4, 8),
			PermissionType: pick[kmsg.ACLPermissionType](d, 2, 3),
		}
		if name := c.ResourceName; d.spoil(3) {
			d.invalid = append(d.invalid, c)
			pick(d, func() { c.ResourceType = pick[kmsg.ACLResourceType](d, 1, 4) },
				func() { c.ResourcePatternType = pick[kmsg.ACLResourcePatternType](d, 1, 2) },
				func() { c.Operation = 1 }, func() { c.PermissionType = 1 },
				func() { c.Principal = name }, func() { c.ResourceName = "" })()
		}
		d.expect(c, "the ACLs of "+c.ResourceName, func(img *metadata.Image) bool {
			return hasACL(img, c.ResourceName)
		})
	}
}

func hasACL(img *metadata.Image, name string) (has bool) {
	img.ACLs().Each(func(a *auth.ACL) bool {
		has = a.Name == name
		return !has
	})
	return has
}

// filter returns a filter that has some fields of one existing ACL, and "any" in the others.
func (d *draw) filter(ofScratch bool) (f kmsg.DescribeACLsRequest) {
	all := []*auth.ACL{{Name: scratch, Principal: scratchPrincipal, Type: 2, Pattern: 3}}
	d.view.Newest.ACLs().Each(func(a *auth.ACL) bool {
		if !ofScratch || a.Principal == scratchPrincipal {
			all = append(all, a)
		}
		return true
	})
	a := pick(d, all...)
	f.ResourceType = pick(d, 1, kmsg.ACLResourceType(a.Type))
	f.ResourcePatternType = pick(d, 1, 2, kmsg.ACLResourcePatternType(a.Pattern))
	f.Operation = pick(d, 1, kmsg.ACLOperation(a.Operation))
	f.PermissionType = pick(d, 1, kmsg.ACLPermissionType(a.Permission))
	f.ResourceName = pick(d, nil, &a.Name, &a.Name, kmsg.StringPtr(a.Name+"0"))
	f.Principal, f.Host = pick(d, nil, &a.Principal), pick(d, nil, &a.Host)
	return f
}

func aclsRequest(d *draw, req *kmsg.DescribeACLsRequest) {
	f := d.filter(false)
	f.Version = req.Version
	*req = f
}

// deleteACLs names the scratch principal in each filter.
func deleteACLs(d *draw, req *kmsg.DeleteACLsRequest) {
	for i := range req.Filters {
		f := d.filter(true)
		req.Filters[i] = kmsg.DeleteACLsRequestFilter{
			ResourceType: f.ResourceType, ResourceName: f.ResourceName, Host: f.Host,
			ResourcePatternType: f.ResourcePatternType, Principal: kmsg.StringPtr(scratchPrincipal),
			Operation: f.Operation, PermissionType: f.PermissionType,
		}
	}
}
