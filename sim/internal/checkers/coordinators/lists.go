package coordinators

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A list without a filter has all groups (I31) or transactional ids (I44) of its node. To omit one
// is to deny that it exists. A list may omit a group whose creation is not committed.

// listQuestions asks for each group or id that the node has now. An authorizer may hide any.
func (c *Causes) listQuestions(n *server, request kmsg.Request) (all questions) {
	groups, ofGroups := request.(*kmsg.ListGroupsRequest)
	txns, ofTxns := request.(*kmsg.ListTransactionsRequest)
	ofGroups = ofGroups && len(groups.StatesFilter)+len(groups.TypesFilter) == 0
	ofTxns = ofTxns && len(txns.StateFilters)+len(txns.ProducerIDFilters) == 0 &&
		txns.DurationFilterMillis < 0 && txns.TransactionalIDPattern == nil
	if !ofGroups && !ofTxns || c.nodes.Config(n.id).Authorizer != nil {
		return nil
	}
	for _, s := range n.shards { // order: sorted below
		for id, g := range s.groups { // order: likewise
			if ofGroups {
				all.groups(g.groupType(), id)
			}
		}
		for id, t := range s.txns { // order: likewise
			if ofTxns && !c.isUnused(n, t, c.Inspector.UnixMilli(n.id)) { // else it may be expiring
				all.producer(id, -1, -1)
			}
		}
	}
	slices.SortFunc(all, func(a, b question) int { return strings.Compare(a.owner, b.owner) })
	return all
}

// checkList takes any response.
func (c *Causes) checkList(n *server, k *call, resp kmsg.Response) {
	for i := range k.questions {
		owner := k.questions[i].owner
		isGroup := func(g kmsg.ListGroupsResponseGroup) bool { return g.Group == owner }
		isID := func(t kmsg.ListTransactionsResponseTransactionState) bool {
			return t.TransactionalID == owner
		}
		if r, ok := resp.(*kmsg.ListGroupsResponse); ok && r.ErrorCode == 0 &&
			!slices.ContainsFunc(r.Groups, isGroup) {
			c.checkError(n, k, owner, kerr.GroupIDNotFound.Code)
		} else if r, ok := resp.(*kmsg.ListTransactionsResponse); ok && r.ErrorCode == 0 &&
			!slices.ContainsFunc(r.TransactionStates, isID) {
			c.checkError(n, k, owner, kerr.TransactionalIDNotFound.Code)
		}
	}
}
