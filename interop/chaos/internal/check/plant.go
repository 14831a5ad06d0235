package check

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/segment"
)

// FindsPlantedLoss copies the data of a run, cuts an acknowledged batch out of all replicas, and
// reports whether Run names its first record as lost. The replicas remain equal and valid.
func FindsPlantedLoss(dir string, events []history.Event) (bool, error) {
	acks := slices.DeleteFunc((&checker{events: events}).all(history.Ack),
		func(e *history.Event) bool { return e.Topic != history.Plain })
	if len(acks) == 0 {
		return false, nil
	}
	planted, err := os.MkdirTemp(dir, "planted-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(planted)
	if err := os.CopyFS(history.DataDir(planted), os.DirFS(history.DataDir(dir))); err != nil {
		return false, fmt.Errorf("copying the data: %w", err)
	}
	id, err := cut(planted, placeOf(acks[len(acks)/2]))
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(Run(planted, events).Violations, func(v string) bool {
		return strings.HasPrefix(v, "lost: "+id+" ")
	}), nil
}

// cut removes the batch at a place from all replicas, and returns the ID of its first record.
func cut(dir string, at place) (id string, err error) {
	for _, file := range segment.Files(history.DataDir(dir), "*/"+at.Name()) {
		batches, _ := segment.Read(file) // Run has reported a corrupt file
		var rest []byte
		for _, b := range batches {
			if b.FirstOffset <= at.offset && at.offset < b.End() && len(b.Decoded) > 0 {
				id = recordsOf(at.Partition, &b)[0].id
			} else {
				rest = append(rest, b.Bytes...)
			}
		}
		if err := os.WriteFile(file, rest, 0o644); err != nil {
			return "", err
		}
	}
	return id, nil
}
