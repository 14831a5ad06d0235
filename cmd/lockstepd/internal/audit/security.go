package audit

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const aclFormat = "the ACL %s %s to %s from %s on %s %s %s"

func (d describer) createdACLs(q *kmsg.CreateACLsRequest, resp *kmsg.CreateACLsResponse) {
	for i, r := range resp.Results[:min(len(resp.Results), len(q.Creations))] {
		a := q.Creations[i]
		d.add(r.ErrorCode, words(aclFormat, a.PermissionType, a.Operation, principal(a.Principal),
			a.Host, a.ResourcePatternType, a.ResourceType, a.ResourceName))
	}
}

// deletedACLs shows a filter whose matches are not known. That includes a retry that succeeds: it
// does not list the ACLs that an earlier attempt has deleted.
func (d describer) deletedACLs(q *kmsg.DeleteACLsRequest, resp *kmsg.DeleteACLsResponse) {
	for i, r := range resp.Results[:min(len(resp.Results), len(q.Filters))] {
		what := words("filter %s", i+1)
		if d.IsRepeated || outcomeOf(d.Change, r.ErrorCode).kind == unknown {
			filter := []phrase{filterOf(&q.Filters[i])}
			d.visit(item{outcome: outcome{unknown, r.ErrorCode}, what: what, details: filter})
		} else if r.ErrorCode != 0 {
			d.add(r.ErrorCode, what)
		}
		for _, a := range r.MatchingACLs {
			d.add(a.ErrorCode, words(aclFormat, a.PermissionType, a.Operation, principal(a.Principal),
				a.Host, a.ResourcePatternType, a.ResourceType, a.ResourceName))
		}
	}
}

func filterOf(f *kmsg.DeleteACLsRequestFilter) phrase {
	orAny := func(name *string) any {
		if name == nil {
			return words("ANY")
		}
		return *name
	}
	return words("%s %s to %s from %s on %s %s %s", f.PermissionType, f.Operation, orAny(f.Principal),
		orAny(f.Host), f.ResourcePatternType, f.ResourceType, orAny(f.ResourceName))
}

func (d describer) alteredUsers(
	q *kmsg.AlterUserSCRAMCredentialsRequest, resp *kmsg.AlterUserSCRAMCredentialsResponse,
) {
	changes := map[string][]phrase{}
	for _, u := range q.Deletions {
		changes[u.Name] = append(changes[u.Name], words("delete SCRAM-SHA-%s", 256*int(u.Mechanism)))
	}
	for _, u := range q.Upsertions {
		changes[u.Name] = append(changes[u.Name], words("set SCRAM-SHA-%s", 256*int(u.Mechanism)))
	}
	for _, r := range resp.Results {
		d.add(r.ErrorCode, words("user %s", r.User), changes[r.User]...)
	}
}

// alteredQuotas relies on the order of the response, which is that of the request.
func (d describer) alteredQuotas(
	q *kmsg.AlterClientQuotasRequest, resp *kmsg.AlterClientQuotasResponse,
) {
	for i, r := range resp.Entries[:min(len(resp.Entries), len(q.Entries))] {
		var changes []phrase
		for _, op := range q.Entries[i].Ops {
			change := words("set %s=%s", word(op.Key), op.Value)
			if op.Remove {
				change = words("delete %s", word(op.Key))
			}
			changes = append(changes, change)
		}
		d.add(r.ErrorCode, entityOf(q.Entries[i].Entity), changes...)
	}
}

type entityPart = kmsg.AlterClientQuotasRequestEntryEntity

// entityOf shows three parts, and counts the others. A valid entity has at most two.
func entityOf(parts []entityPart) phrase {
	const mostParts = 3
	entity := words("no entity")
	byType := func(a, b entityPart) int { return cmp.Compare(a.Type, b.Type) }
	for i, p := range slices.SortedStableFunc(slices.Values(parts), byType) {
		if i == mostParts {
			return words("%s and %s more", entity, len(parts)-i)
		}
		part := words("%s <default>", word(p.Type))
		if p.Name != nil {
			part = words("%s %s", word(p.Type), *p.Name)
		}
		if i > 0 {
			part = words("%s and %s", entity, part)
		}
		entity = part
	}
	return entity
}
