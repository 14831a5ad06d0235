package client

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// createdTopic is the topic that clients with few rights ask to create. It never comes to be.
const createdTopic = "guests"

func mayRead(principal, topic string) auth.ACL {
	return auth.ACL{Type: auth.TopicResource, Operation: auth.Read, Name: topic, Principal: principal}
}

func mayCreate(principal string) auth.ACL {
	return auth.ACL{Type: auth.TopicResource, Operation: auth.Create, Name: createdTopic, Principal: principal}
}

// host is an operator who gives clients rights, and takes them away.
type host struct {
	*Operator
	pause  time.Duration // between two changes
	rights []auth.ACL
	first  []auth.ACL // the host creates these ACLs before it draws any
	given  []bool     // as the host was told last
	over   bool
}

func newHost(a *Clients, name string, node int32, pause time.Duration, rights ...auth.ACL) *host {
	return &host{Operator: &Operator{newClient(a, name, node)}, pause: pause, rights: rights, given: make([]bool, len(rights))}
}

func (h *host) start() { h.Loop.After(0, h.changeRights) }

// changeRights gives one of the rights, or takes it away.
func (h *host) changeRights() {
	if h.over {
		return
	}
	which := h.rand.IntN(len(h.rights))
	if len(h.first) > 0 {
		which, h.first = slices.Index(h.rights, h.first[0]), h.first[1:]
	}
	w := allowing(&h.rights[which])
	if h.given[which] {
		w = disallowing(&h.rights[which])
	}
	w.Done = func(granted bool) {
		h.given[which] = h.given[which] != granted
		h.Loop.After(h.pause, h.changeRights)
	}
	h.Ask(w)
}

func allowing(acl *auth.ACL) Wish {
	req := kmsg.NewPtrCreateACLsRequest()
	req.Version = 3
	req.Creations = []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceType(acl.Type), ResourceName: acl.Name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: acl.Principal, Host: "*", Operation: kmsg.ACLOperation(acl.Operation), PermissionType: kmsg.ACLPermissionTypeAllow,
	}}
	return Wish{Req: req, Code: func(resp kmsg.Response) int16 { return resp.(*kmsg.CreateACLsResponse).Results[0].ErrorCode }}
}

func disallowing(acl *auth.ACL) Wish {
	req := kmsg.NewPtrDeleteACLsRequest()
	req.Version = 3
	f := kmsg.DeleteACLsRequestFilter{
		ResourceType: kmsg.ACLResourceType(acl.Type), ResourceName: &acl.Name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Operation: kmsg.ACLOperation(acl.Operation), PermissionType: kmsg.ACLPermissionTypeAllow,
	}
	if acl.Principal != auth.User(schedule.Guest).String() { // the guest's filter names no principal
		f.Principal = &acl.Principal
	}
	req.Filters = append(req.Filters, f)
	return Wish{Req: req, Code: func(resp kmsg.Response) int16 { return resp.(*kmsg.DeleteACLsResponse).Results[0].ErrorCode }}
}
