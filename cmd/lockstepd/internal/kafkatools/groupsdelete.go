package kafkatools

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// isGroupOutcome reports whether an error is due to the state of a group, and not a failure of
// the cluster or a missing permission.
func isGroupOutcome(err error) bool {
	return errors.Is(err, kerr.GroupIDNotFound) || errors.Is(err, kerr.NonEmptyGroup) ||
		errors.Is(err, kerr.GroupSubscribedToTopic)
}

func (t *groupsTool) deleteGroups(ctx context.Context) (failure error) {
	var deleted []string
	var failed []kadm.DeleteGroupResponse
	for batch := range slices.Chunk(t.groups, resourcesPerRequest) {
		results, err := t.admin.DeleteGroups(ctx, batch...)
		if err != nil {
			failure = err
			break
		}
		for _, r := range results.Sorted() {
			if r.Err == nil {
				deleted = append(deleted, "'"+r.Group+"'")
			} else if failed = append(failed, r); !isGroupOutcome(r.Err) {
				failure = r.Err
			}
		}
	}
	names := strings.Join(deleted, ", ")
	if len(failed) == 0 && failure == nil {
		printf(t.messages(), "Deletion of requested consumer groups (%s) was successful.\n", names)
		return nil
	}
	t.reportGroup("Deletion of some consumer groups failed:")
	for _, r := range failed {
		printf(t.messages(), "* Group '%s' could not be deleted due to: %v\n", r.Group, r.Err)
	}
	if len(deleted) > 0 {
		printf(t.messages(), "\nThese consumer groups were deleted successfully: %s\n", names)
	}
	return failure
}

func (t *groupsTool) deleteOffsets(ctx context.Context) error {
	partitions, err := t.namedPartitions(ctx)
	if err != nil {
		return err
	}
	var set kadm.TopicsSet
	for _, p := range partitions {
		set.Add(p.topic, p.index)
	}
	results, err := t.admin.DeleteOffsets(ctx, t.groups[0], set)
	if isGroupOutcome(err) {
		t.reportGroup("%v", err)
		return nil
	} else if err != nil {
		return err
	}
	out := table{columns: []column{{"TOPIC", 15}, {"PARTITION", 10}, {"STATUS", 15}}}
	failed := false
	for _, p := range partitions {
		status := "Successful"
		if cause := results[p.topic][p.index]; cause != nil {
			if status, failed = "Error: "+cause.Error(), true; !isGroupOutcome(cause) {
				err = cause
			}
		}
		out.add(p.topic, p.index, status)
	}
	if failed {
		t.reportGroup("Some offsets were not deleted.")
	} else {
		printf(t.messages(), "Request succeeded for deleting offsets from group %s.\n", t.groups[0])
	}
	t.show(&out)
	return err
}
