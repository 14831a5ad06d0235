package api

import (
	"fmt"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeClientQuotas (key 48), versions 0 and 1, from the committed image (KIP-546).
func (k *call) describeClientQuotas() {
	req := k.req.Body.(*kmsg.DescribeClientQuotasRequest)
	resp := kmsg.NewPtrDescribeClientQuotasResponse()
	if err := checkQuotaFilter(req.Components); err != nil {
		resp.ErrorCode, resp.ErrorMessage = wire.Code(err), messageOf(err)
		k.reply(resp)
		return
	}
	resp.Entries = []kmsg.DescribeClientQuotasResponseEntry{} // null would be an error
	k.server.Image().ClientQuotas(func(q *metadata.ClientQuota) bool {
		if matchesQuota(req, q) {
			resp.Entries = append(resp.Entries, describedQuota(q))
		}
		return true
	})
	k.reply(resp)
}

func describeClientQuotasAPI() descriptor {
	return descriptor{
		handle: (*call).describeClientQuotas,
		needs:  access{auth.ClusterResource: auth.DescribeConfigs},
		refuse: refusing(func(
			_ *kmsg.DescribeClientQuotasRequest, resp *kmsg.DescribeClientQuotasResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageBut(err, refusedByACLs...)
		}),
	}
}

func checkQuotaFilter(components []kmsg.DescribeClientQuotasRequestComponent) error {
	seen := map[string]bool{}
	for _, c := range components {
		switch {
		case c.EntityType == "":
			return fmt.Errorf("the entity type of a filter component must not be empty: %w", kerr.InvalidRequest)
		case seen[c.EntityType]:
			return fmt.Errorf("entity type %q appears twice in the filter: %w", c.EntityType, kerr.InvalidRequest)
		case c.EntityType != "user" && c.EntityType != "client-id" && c.EntityType != "ip":
			return fmt.Errorf("unsupported quota entity type %q: %w", c.EntityType, kerr.UnsupportedVersion)
		case c.MatchType < 0 || c.MatchType > kmsg.QuotasMatchTypeAny:
			return fmt.Errorf("unknown match type %d: %w", c.MatchType, kerr.InvalidRequest)
		case (c.MatchType == kmsg.QuotasMatchTypeExact) != (c.Match != nil):
			return fmt.Errorf("an exact match needs an entity name, and other match types must "+
				"not have one: %w", kerr.InvalidRequest)
		}
		seen[c.EntityType] = true
	}
	if seen["ip"] && len(seen) > 1 {
		return fmt.Errorf("the entity type ip cannot be combined with user or client-id: %w", kerr.InvalidRequest)
	}
	return nil
}

// matchesQuota reports whether a filter takes an entity. One without components takes all, or none if it is strict.
func matchesQuota(req *kmsg.DescribeClientQuotasRequest, q *metadata.ClientQuota) bool {
	if req.Strict && len(q.Entity) != len(req.Components) {
		return false
	}
	for _, c := range req.Components {
		name, ok := q.Part(c.EntityType)
		if !ok || !matchesName(c, name) {
			return false
		}
	}
	return true
}

func matchesName(c kmsg.DescribeClientQuotasRequestComponent, name *string) bool {
	switch c.MatchType {
	case kmsg.QuotasMatchTypeExact:
		return name != nil && *name == *c.Match
	case kmsg.QuotasMatchTypeDefault:
		return name == nil
	}
	return true
}

func describedQuota(q *metadata.ClientQuota) kmsg.DescribeClientQuotasResponseEntry {
	e := kmsg.NewDescribeClientQuotasResponseEntry()
	for _, part := range q.Entity {
		e.Entity = append(e.Entity, kmsg.DescribeClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
	}
	for _, v := range q.Values {
		e.Values = append(e.Values, kmsg.DescribeClientQuotasResponseEntryValue{Key: v.Name, Value: v.Value})
	}
	return e
}
