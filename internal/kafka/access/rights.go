package access

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Client is one that asks for what a case needs.
type Client struct {
	Rights []string // as in "Read Topic t"
	May    bool     // they are enough
}

// Clients are those that ask, in this order: one without rights, those that have a useless right in the place of one that is
// needed, and those with all. A case that needs nothing has the first one only.
func (c *Case) Clients() []Client {
	if c.Needs == "" {
		return []Client{{May: true}}
	}
	all := []Client{{}}
	for set := range strings.SplitSeq(c.Needs, " or ") {
		needs := strings.Split(set, ", ")
		for i, need := range needs {
			others := slices.Concat(needs[:i], needs[i+1:])
			all = append(all, Client{Rights: append(others, useless(need)...)})
		}
	}
	for set := range strings.SplitSeq(c.Needs, " or ") {
		all = append(all, Client{Rights: strings.Split(set, ", "), May: true})
	}
	return all
}

// insteadOf are operations that do not imply those that are needed.
var insteadOf = map[string]string{
	"Read": "Write", "Write": "Read", "Create": "Describe", "Delete": "Alter", "Alter": "Delete", "Describe": "Create",
	"ClusterAction": "Alter", "DescribeConfigs": "Describe", "AlterConfigs": "DescribeConfigs", "IdempotentWrite": "ClusterAction",
}

// useless are rights of no use for one that is needed: another operation, and another resource.
func useless(need string) []string {
	words := strings.Fields(need)
	other := insteadOf[words[0]]
	if need == "ClusterAction Cluster" {
		other = "Describe"
	}
	rights := []string{strings.Join(append([]string{other}, words[1:]...), " ")}
	if len(words) == 3 && words[0] != "Write" { // to write anywhere is enough for a producer id
		rights = append(rights, words[0]+" "+words[1]+" other")
	}
	return rights
}

var (
	operations = map[string]auth.Operation{
		"All": auth.All, "Read": auth.Read, "Write": auth.Write, "Create": auth.Create, "Delete": auth.Delete, "Alter": auth.Alter,
		"Describe": auth.Describe, "ClusterAction": auth.ClusterAction, "DescribeConfigs": auth.DescribeConfigs,
		"AlterConfigs": auth.AlterConfigs, "IdempotentWrite": auth.IdempotentWrite,
	}
	resources = map[string]auth.ResourceType{
		"Topic": auth.TopicResource, "Group": auth.GroupResource, "Cluster": auth.ClusterResource, "TransactionalId": auth.TransactionalIDResource,
	}
)

// ACLs allow a principal at a host what rights name: "Read Topic t". The cluster has no name.
func ACLs(principal auth.Principal, host string, rights []string) (acls []kmsg.CreateACLsRequestCreation) {
	for _, right := range rights {
		words := append(strings.Fields(right), auth.ClusterName)
		a := kmsg.NewCreateACLsRequestCreation()
		a.Operation, a.ResourceType, a.ResourceName = kmsg.ACLOperation(operations[words[0]]), kmsg.ACLResourceType(resources[words[1]]), words[2]
		a.ResourcePatternType, a.PermissionType = kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLPermissionTypeAllow
		a.Principal, a.Host = principal.String(), host
		acls = append(acls, a)
	}
	return acls
}
