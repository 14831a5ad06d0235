package client

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/model"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// aclAdmin creates, deletes and describes ACLs of all pattern types, permissions and kinds of host.
// Between the changes its auditors send requests. I36 compares every result with model.ACL.
type aclAdmin struct {
	*administrator
	auditors []*Client // one principal on two hosts
}

const (
	auditor  = "User:" + cluster.Auditor
	mostACLs = 12 // above it the admin only deletes
)

// aclPrincipals are the principals of the admin's ACLs. It ignores ACLs that other clients create.
var aclPrincipals = []string{auditor, auditor, auditor, "User:*", "User:*", auditor + "2"}

// resourceNames are the resources that auditors ask for, and that ACLs name. Some are prefixes of
// others. Only t0 may exist.
var resourceNames = []string{"t", "t0", "t0", "t0a", "t0ab", "t0b", "u"}

func newACLAdmin(a *administrator) func() {
	x := &aclAdmin{administrator: a}
	for i, host := range []string{"10.0.0.7", "10.0.1.7"} {
		c := newClient(a.all, host, firstAdministratorNode+10+int32(i))
		c.asking = true
		x.auditors = append(x.auditors, c)
	}
	return x.step
}

func (x *aclAdmin) step() {
	n := x.readyBroker()
	img := x.all.cluster.Image(n.ID)
	switch at := x.rand.IntN(12); {
	case img == nil:
		x.next()
	case at < 2 && len(ownACLs(img)) < mostACLs:
		x.create(n)
	case at < 3:
		x.delete(n, x.drawFilter(img))
	case at < 4:
		x.describe(n, x.drawFilter(img))
	default:
		x.audit(n)
	}
}

func aclsIn(img *metadata.Image) (all []model.ACL) {
	img.ACLs().EachByID(func(a *auth.ACL) bool {
		all = append(all, model.ACL{
			Type: kmsg.ACLResourceType(a.Type), Pattern: kmsg.ACLResourcePatternType(a.Pattern),
			Name: a.Name, Principal: a.Principal, Host: a.Host,
			Operation: kmsg.ACLOperation(a.Operation), Permission: kmsg.ACLPermissionType(a.Permission),
		})
		return true
	})
	return all
}

func ownACLs(img *metadata.Image) []model.ACL {
	return slices.DeleteFunc(aclsIn(img), func(a model.ACL) bool {
		return !slices.Contains(aclPrincipals, a.Principal)
	})
}

func (x *aclAdmin) drawACL() model.ACL {
	a, own, other := x.administrator, x.auditors[0].Name, x.auditors[1].Name
	acl := model.ACL{
		Type: draw(a, kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeTopic,
			kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId, kmsg.ACLResourceTypeCluster),
		Pattern:   draw(a, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed),
		Name:      draw(a, draw(a, resourceNames...), draw(a, resourceNames...), "*"),
		Principal: draw(a, aclPrincipals...),
		Host:      draw(a, "*", "*", "*", own, other, "10.0.0.0/24", "10.0.0.0/23"),
		Operation: draw(a, kmsg.ACLOperationAll, kmsg.ACLOperationAll, kmsg.ACLOperationWrite,
			kmsg.ACLOperationDescribe, draw(a, topicOperations...), draw(a, topicOperations...),
			draw(a, clusterOperations...)),
		Permission: draw(a, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeAllow,
			kmsg.ACLPermissionTypeDeny),
	}
	if acl.Type == kmsg.ACLResourceTypeCluster {
		acl.Pattern, acl.Name = kmsg.ACLResourcePatternTypeLiteral, auth.ClusterName
	}
	return acl
}

// drawFilter draws a filter that is close to an existing ACL. It always names a principal.
func (x *aclAdmin) drawFilter(img *metadata.Image) model.ACL {
	a := x.administrator
	f := draw(a, append(ownACLs(img), x.drawACL())...)
	f.Type = draw(a, f.Type, f.Type, kmsg.ACLResourceTypeAny)
	f.Pattern = draw(a, f.Pattern, kmsg.ACLResourcePatternTypeAny, kmsg.ACLResourcePatternTypeMatch)
	f.Name = draw(a, f.Name, f.Name, draw(a, resourceNames...), "")
	f.Host = draw(a, f.Host, "")
	f.Operation = draw(a, f.Operation, kmsg.ACLOperationAny)
	f.Permission = draw(a, f.Permission, kmsg.ACLPermissionTypeAny)
	return f
}

// difference names an ACL that is not as often in got as in want; empty if there is none.
func difference(got, want []model.ACL) string {
	count := map[model.ACL]int{}
	for _, a := range got {
		count[a]++
	}
	for _, a := range want {
		count[a]--
	}
	for _, a := range slices.Concat(got, want) {
		if count[a] > 0 {
			return "the unexpected ACL " + a.String()
		} else if count[a] < 0 {
			return "no ACL " + a.String()
		}
	}
	return ""
}

func (x *aclAdmin) compareACLs(broker int32, what string, got, want []model.ACL) {
	wrong := difference(got, want)
	if wrong != "" {
		wrong = what + " " + wrong
	}
	x.report(broker, wrong)
}

// The effects of a write.
type (
	aclCreated  model.ACL
	aclsDeleted model.ACL // by this filter
)

// compareStored compares the controller's ACLs after a write, except those that a late copy of an
// earlier write has created or deleted.
func (x *aclAdmin) compareStored(broker int32, what string, got, want []model.ACL) {
	got = slices.DeleteFunc(got, func(a model.ACL) bool {
		return !slices.Contains(want, a) &&
			isLateEffect(x.administrator, func(e aclCreated) bool { return model.ACL(e) == a })
	})
	want = slices.DeleteFunc(want, func(a model.ACL) bool {
		return !slices.Contains(got, a) &&
			isLateEffect(x.administrator, func(e aclsDeleted) bool { return model.ACL(e).Selects(a) })
	})
	x.compareACLs(broker, what, got, want)
}

func (x *aclAdmin) create(n *cluster.Node) {
	req, acls := kmsg.NewPtrCreateACLsRequest(), []model.ACL{x.drawACL(), x.drawACL()}
	if x.rand.IntN(3) == 0 { // nested prefixes: both ACLs apply to the longer one's resources
		for i, name := range []string{draw(x.administrator, "t", "t0"), "t0a"} {
			acls[i].Type, acls[i].Name = kmsg.ACLResourceTypeTopic, name
			acls[i].Pattern = kmsg.ACLResourcePatternTypePrefixed
		}
	}
	req.Version = 3
	for _, a := range acls {
		req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: a.Type, ResourceName: a.Name, ResourcePatternType: a.Pattern,
			Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
		})
	}
	metadataWrite[[]model.ACL]{
		req: req, read: ownACLs, effects: []any{aclCreated(acls[0]), aclCreated(acls[1])},
		code: func(resp kmsg.Response) int16 {
			results := resp.(*kmsg.CreateACLsResponse).Results
			return cmp.Or(results[0].ErrorCode, results[1].ErrorCode)
		},
		compare: func(resp kmsg.Response, want, after []model.ACL) {
			for i, result := range resp.(*kmsg.CreateACLsResponse).Results {
				// Only an older metadata.version is a reason to reject one of these ACLs.
				isRejected := result.ErrorCode != 0 && strings.Contains(acls[i].Host, "/")
				if !isRejected && !slices.Contains(want, acls[i]) {
					want = append(want, acls[i])
				}
			}
			x.compareStored(n.ID, "after CreateAcls the controller has", after, want)
		},
	}.send(x.administrator, n)
}

func nullIfEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func (x *aclAdmin) delete(n *cluster.Node, f model.ACL) {
	req := kmsg.NewPtrDeleteACLsRequest()
	req.Version = 3
	req.Filters = []kmsg.DeleteACLsRequestFilter{{
		ResourceType: f.Type, ResourceName: nullIfEmpty(f.Name), ResourcePatternType: f.Pattern,
		Principal: &f.Principal, Host: nullIfEmpty(f.Host), Operation: f.Operation,
		PermissionType: f.Permission,
	}}
	metadataWrite[[]model.ACL]{
		req: req, read: ownACLs, effects: []any{aclsDeleted(f)},
		code: func(resp kmsg.Response) int16 {
			return resp.(*kmsg.DeleteACLsResponse).Results[0].ErrorCode
		},
		compare: func(_ kmsg.Response, before, after []model.ACL) {
			what := fmt.Sprintf("after DeleteAcls with the filter %s the controller has", f)
			x.compareStored(n.ID, what, after, slices.DeleteFunc(before, f.Selects))
		},
	}.send(x.administrator, n)
}

func (x *aclAdmin) describe(n *cluster.Node, f model.ACL) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.Version, req.ResourceType, req.ResourcePatternType = 3, f.Type, f.Pattern
	req.ResourceName, req.Principal, req.Host = nullIfEmpty(f.Name), &f.Principal, nullIfEmpty(f.Host)
	req.Operation, req.PermissionType = f.Operation, f.Permission
	x.query(x.Client, n, req, func(resp kmsg.Response, img *metadata.Image) {
		var got []model.ACL
		for _, r := range resp.(*kmsg.DescribeACLsResponse).Resources {
			for _, a := range r.ACLs {
				got = append(got, model.ACL{
					Type: r.ResourceType, Pattern: r.ResourcePatternType, Name: r.ResourceName,
					Principal: a.Principal, Host: a.Host, Operation: a.Operation, Permission: a.PermissionType,
				})
			}
		}
		want := slices.DeleteFunc(aclsIn(img), func(a model.ACL) bool { return !f.Selects(a) })
		x.compareACLs(n.ID, fmt.Sprintf("DescribeAcls with the filter %s returned", f), got, want)
	})
}
