package main

import (
	"context"
	"hash/crc32"
	"os"
	"runtime"
	"time"

	"github.com/lockstep/lockstep/internal/base/directio"
)

var (
	crcPass = figure{"one CRC pass", "s/GB", func(r *result) float64 { return r.CRCSecondsPerGB }}

	cpuBeyondCRC = figure{"CPU time less that pass", "s/GB", func(r *result) float64 {
		return r.CPUSecondsPerGB - r.CRCSecondsPerGB
	}}
)

// readRows are consumers of one node. The fetch rows of oneNodeRows read fresh records.
func readRows() []row {
	old := []figure{throughput, cpuPerGB, crcPass, cpuBeyondCRC, compilers}
	checkedCheaply := []goal{atMostOfKafka(cpuBeyondCRC, 1), keepsUp(throughput)}
	rows := []row{
		{Name: "fetch old records", Kind: fetchKind, Window: 4,
			Fill: 256 * mib, Bytes: 1536 * mib, For: shortBurst,
			prepare: fillOld, measure: measureOldReads, figures: old, goals: checkedCheaply},
		{Name: "fetch old records from the disk", Kind: fetchKind, Window: 1, fromDisk: true,
			Fill: 768 * mib, Bytes: 768 * mib, For: 10 * time.Second, rounds: 4,
			prepare: fillOld, measure: measureOldReads, figures: old, goals: checkedCheaply},
		{Name: "100 consumers at the tail", Kind: tailKind, Connections: 100, Rate: 100,
			For: 3 * time.Second, measure: measureWrites,
			figures: []figure{median, p99, cpuPerGB, compilers},
			goals:   []goal{atMostOfKafka(cpuPerGB, 1), atMostOfKafka(median, 1)}},
		{Name: "catch-up on 1,000 partitions", Kind: backlogKind, Partitions: 1000, Fill: 1024 * mib,
			prepare: fillOld, measure: measureOldReads, figures: old, goals: checkedCheaply},
	}
	for i := range rows {
		r := &rows[i]
		r.section, r.peers, r.warmed, r.Acks, r.Size = &readSection, kafkaOnly, true, all, 16*kib
	}
	return rows
}

// fillOld fills the topic with records that lockstepd checks when it reads them. Those are the
// records from before its start, so a restart saves the wait until they are no longer fresh.
func fillOld(ctx context.Context, t *trial) error {
	fill := t.fill
	if t.row.Kind == backlogKind {
		fill = t.fillPartitions
	}
	if err := fill(ctx); err != nil || t.server.program != lockstepd {
		return err
	}
	n := t.cluster.nodes[0]
	if err := n.Stop(ctx); err != nil {
		return err
	}
	_, err := t.restart(ctx, n)
	return err
}

// measureOldReads first reads the records, and evicts them if the row reads the disk. The kernel,
// and the host of a virtual disk, may have dropped some of them during another server's turn.
func measureOldReads(ctx context.Context, t *trial) ([]result, error) {
	buffer := make([]byte, mib)
	for _, name := range t.cluster.files(topic + "-*/*.log") {
		if err := readThrough(name, buffer, t.row.fromDisk); err != nil {
			return nil, err
		}
	}
	results, err := t.load(ctx, t.row)
	if err == nil && t.server.program == lockstepd {
		results[0].CRCSecondsPerGB, err = timeCRCPass(min(t.row.Fill, 256*mib), t.row.Size)
	}
	return results, err
}

// readThrough fsyncs a file first, so that its write-back falls into no round.
func readThrough(name string, buffer []byte, isEvicted bool) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := file.Sync(); err != nil {
		return err
	}
	size, err := discard(file, buffer)
	if isEvicted {
		directio.Evict(file, 0, size)
	}
	return err
}

// timeCRCPass returns the CPU seconds for a GB that the CRCs of batches in main memory take. It
// copies nothing, and the fastest of its passes counts.
func timeCRCPass(bytes int64, batchBytes int) (float64, error) {
	memory, unmap, err := mapMemory(int(bytes))
	if err != nil {
		return 0, err
	}
	defer unmap()
	for at := 0; at < len(memory); at += os.Getpagesize() {
		memory[at] = 1
	}
	runtime.GC() // the process's CPU time includes the collector's
	least := time.Hour
	for range 3 {
		before := mustCPUOf(os.Getpid())
		for at := 0; at < len(memory); at += batchBytes {
			crc32.Checksum(memory[at:min(at+batchBytes, len(memory))], castagnoli)
		}
		least = min(least, mustCPUOf(os.Getpid())-before)
	}
	return least.Seconds() / (float64(bytes) / 1e9), nil
}
