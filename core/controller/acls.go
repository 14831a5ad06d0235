package controller

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
)

// maxACLsPerRequest bounds what one request may create or delete: it becomes one batch.
const maxACLsPerRequest = 10_000

// maxACLComparisons bounds the work of one DeleteAcls: filters times the ACLs that each may take.
const maxACLComparisons = 10_000_000

var (
	errTooManyComparisons = refuse(kerr.InvalidRequest,
		"the filters of a request may be compared with at most 10000000 ACLs; send fewer filters")
	errTooManyACLs = &kerr.Error{
		Message: kerr.PolicyViolation.Message, Code: kerr.PolicyViolation.Code,
		Description: "a request may create at most 10000 ACLs",
	}
	errTooManyACLsDeleted = refuse(kerr.InvalidRequest, "a request may delete at most 10000 ACLs")
	errNoNetworks         = refuse(kerr.UnsupportedVersion, "ACLs for networks need metadata.version 4.4-IV1")
)

// CreateACLs adds ACLs, each on its own. One that is there already is not added again, which is no error.
func (c *Controller) CreateACLs(req *kmsg.CreateACLsRequest, done func(*kmsg.CreateACLsResponse)) {
	failed := func(err *kerr.Error) *kmsg.CreateACLsResponse {
		return createACLsError(req, refuse(err, err.Description))
	}
	if !c.Active() {
		done(failed(kerr.NotController))
		return
	}
	added := [passes]map[auth.ACL]bool{{}, {}}
	check := func(i int, pass pass) (v verdict[kmsg.CreateACLsResponseResult]) {
		a := newACL(&req.Creations[i])
		f := c.checkACL(a)
		v.result, v.accepted = createdACL(f), f == nil
		isFull := len(added[pass]) > maxACLsPerRequest // the whole request fails
		if f == nil && !isFull && !added[pass][*a] && !c.img.ACLs().Says(a) {
			added[pass][*a] = true
			a.ID = c.newID()
			v.records = []metadata.Record{&metadata.AccessControlEntryRecord{ACL: a}}
		}
		return v
	}
	write := func(records []metadata.Record, done func(error)) {
		if len(records) > maxACLsPerRequest {
			done(errTooManyACLs)
			return
		}
		c.write(records, done)
	}
	resp := kmsg.NewPtrCreateACLsResponse()
	plan[*kmsg.CreateACLsResponse, kmsg.CreateACLsResponseResult]{
		elements: len(req.Creations), check: check, write: write,
		resp: resp, results: &resp.Results, failed: failed,
	}.run(c, done)
}

func newACL(r *kmsg.CreateACLsRequestCreation) *auth.ACL {
	return &auth.ACL{
		Type: auth.ResourceType(r.ResourceType), Name: r.ResourceName, Pattern: auth.PatternType(r.ResourcePatternType),
		Principal: r.Principal, Host: r.Host, Operation: auth.Operation(r.Operation), Permission: auth.Permission(r.PermissionType),
	}
}

func (c *Controller) checkACL(a *auth.ACL) *fault {
	switch why := a.Fault(); {
	case why != "":
		return refuse(kerr.InvalidRequest, why)
	case a.IsFromNetwork() && c.img.MetadataVersion() < metadata.VersionNetworkACLs:
		return errNoNetworks
	}
	return nil
}

func createdACL(f *fault) kmsg.CreateACLsResponseResult {
	r := kmsg.NewCreateACLsResponseResult()
	if f != nil {
		r.ErrorCode, r.ErrorMessage = f.err.Code, f.told()
	}
	return r
}

func createACLsError(req *kmsg.CreateACLsRequest, f *fault) *kmsg.CreateACLsResponse {
	resp := kmsg.NewPtrCreateACLsResponse()
	for range req.Creations {
		resp.Results = append(resp.Results, createdACL(f))
	}
	return resp
}

// DeleteACLs removes the ACLs that any of the filters takes, and answers each filter with what it took.
func (c *Controller) DeleteACLs(req *kmsg.DeleteACLsRequest, done func(*kmsg.DeleteACLsResponse)) {
	failed := func(err *kerr.Error) *kmsg.DeleteACLsResponse {
		return deleteACLsError(req, refuse(err, err.Description))
	}
	if !c.Active() {
		done(failed(kerr.NotController))
		return
	}
	resp := kmsg.NewPtrDeleteACLsResponse()
	var records []metadata.Record
	left, told, compared := c.img.ACLs(), 0, 0
	for i := range req.Filters {
		result, filter := kmsg.NewDeleteACLsResponseResult(), deletionFilter(&req.Filters[i])
		if !filter.IsKnown() {
			result.ErrorCode, result.ErrorMessage = kerr.InvalidRequest.Code, &kerr.InvalidRequest.Description
		} else {
			c.img.ACLs().Candidates(&filter, func(a *auth.ACL) bool {
				if compared++; !filter.Takes(a) {
					return true
				}
				told++
				result.MatchingACLs = append(result.MatchingACLs, deletedACL(a))
				if left.Get(a.ID) != nil {
					left = left.Without(a.ID)
					records = append(records, &metadata.RemoveAccessControlEntryRecord{ID: a.ID})
				}
				return told <= maxACLsPerRequest
			})
		}
		if compared > maxACLComparisons {
			done(deleteACLsError(req, errTooManyComparisons))
			return
		}
		resp.Results = append(resp.Results, result)
	}
	if told > maxACLsPerRequest {
		done(deleteACLsError(req, errTooManyACLsDeleted))
		return
	}
	answer(c, records, resp, failed, done)
}

func deletionFilter(r *kmsg.DeleteACLsRequestFilter) auth.Filter {
	return auth.Filter{
		Type: auth.ResourceType(r.ResourceType), Name: r.ResourceName, Pattern: auth.PatternType(r.ResourcePatternType),
		Principal: r.Principal, Host: r.Host, Operation: auth.Operation(r.Operation), Permission: auth.Permission(r.PermissionType),
	}
}

func deletedACL(a *auth.ACL) kmsg.DeleteACLsResponseResultMatchingACL {
	m := kmsg.NewDeleteACLsResponseResultMatchingACL()
	m.ResourceType, m.ResourceName = kmsg.ACLResourceType(a.Type), a.Name
	m.ResourcePatternType, m.Principal, m.Host = kmsg.ACLResourcePatternType(a.Pattern), a.Principal, a.Host
	m.Operation, m.PermissionType = kmsg.ACLOperation(a.Operation), kmsg.ACLPermissionType(a.Permission)
	return m
}

func deleteACLsError(req *kmsg.DeleteACLsRequest, f *fault) *kmsg.DeleteACLsResponse {
	resp := kmsg.NewPtrDeleteACLsResponse()
	for range req.Filters {
		r := kmsg.NewDeleteACLsResponseResult()
		r.ErrorCode, r.ErrorMessage = f.err.Code, f.told()
		resp.Results = append(resp.Results, r)
	}
	return resp
}
