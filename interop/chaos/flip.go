package main

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/segment"
)

// flip flips a bit in one replica, and waits until its segment is valid again. Retention may delete
// the segment first, so the fault counts only if the broker has logged a repair.
func (r *run) flip(ctx context.Context, random *rand.Rand) (effective bool, err error) {
	var ends []history.Event
	if err := r.Await(ctx, "the end offsets", func(ctx context.Context) (err error) {
		ends, err = r.Ends(ctx)
		return err
	}); err != nil {
		return false, err
	}
	end := pick(random, ends)
	n := r.Nodes[pick(random, end.Nodes)-1]
	files := segment.Files(history.LogDir(r.dir, n.ID), end.Name())
	if len(files) == 0 {
		return false, nil
	}
	path, logged := pick(random, files), len(n.Process.Log())
	position, err := flipBit(random, path, end.Offset)
	if err != nil || position < 0 {
		return false, ignoreMissing(err)
	}
	r.logf("node %d: flip in byte %d of %s/%s", n.ID, position, end.Name(), filepath.Base(path))
	if err := r.Await(ctx, "the repair of "+path, func(context.Context) error {
		_, err := segment.Read(path)
		return ignoreMissing(err)
	}); err != nil {
		return false, err
	}
	if effective = strings.Contains(n.Process.Log()[logged:], "repaired "+end.Name()); effective {
		r.count(history.Flip, n)
	}
	return effective, nil
}

// flipBit corrupts a batch below the high watermark, so that other replicas have a good copy. It
// returns the byte's position, or -1 if the segment has no such batch.
//
// The CRC must cover the bit: a broker sends records to consumers unchecked, and a consumer cannot
// notice a wrong offset.
func flipBit(random *rand.Rand, path string, highWatermark int64) (int, error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0) // only once, because the cleaner may replace it
	if err != nil {
		return -1, err
	}
	defer file.Close()
	data, err := io.ReadAll(file)
	batches, _ := segment.Parse(data) // the broker may be writing the last batch
	batches = slices.DeleteFunc(batches, func(b segment.Batch) bool {
		return b.End() > highWatermark
	})
	if err != nil || len(batches) == 0 {
		return -1, err
	}
	b := pick(random, batches)
	position := b.Position + segment.CRCEnd + random.IntN(len(b.Bytes)-segment.CRCEnd)
	_, err = file.WriteAt([]byte{data[position] ^ 1<<random.IntN(8)}, int64(position))
	return position, err
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
