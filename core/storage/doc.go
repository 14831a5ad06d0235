// Package storage is one partition's log on a disk, and the directory of all logs.
//
// State in memory (next offset, epochs, producers, positions) moves when a batch is appended, on
// the loop; bytes go to the disk behind it. A log has one disk operation under way: a write that
// carries all that came meanwhile, or a roll, flush, truncation or removal, in the order asked for.
// The log end offset, which replication sees, moves when the write is done.
//
// Segments are in a btree by base offset. A segment's sparse indexes are sorted slices: they only
// grow at the end and are cut at the end, so a binary search over eight bytes an entry beats a
// tree in time and memory; they reach their files when the segment is rolled or the log closed.
//
// With flush.messages=1, the logs of a directory share the fsyncs of a journal (journal.go).
//
// Files have Kafka's names and formats, to the byte. Each log also has a manifest (manifest.go),
// and each directory a few checkpoints, which Apache Kafka ignores.
//
// # Background work and disk failures
//
// Work that takes several turns is a job (job.go). It names what it needs of the log, and checks
// that after each wait. Compaction and repair are rewrites, which run one at a time.
//
// Each error of a disk call is a DiskError. A caller handles the few that have a meaning for it.
// The others stop the log and reach LogDir.Report, which takes the directory offline (failure.go).
//
// # Corruption
//
// One Walker divides a segment into valid batches, corrupt ranges and torn writes. Log recovery
// (recoveryruns.go), the inspection (inspect.go), the scrubber and lockstepd verify feed it. Reads
// avoid the corrupt ranges until a repair has replaced them (corruption.go, repair.go).
//
// Recovery takes corruption for a torn write only from the recovery point on, and only if a length
// exceeds the file or the batch has a sector's share of zeros. The table in core/internal/recovery
// has the other cases in which it cuts the log.
//
// # Limits of validation
//
// The CRC covers neither offsets nor leader epochs, and SegmentCheck cannot always make up for it:
//
//   - After a crash, no file may confirm the offset or the epoch of a batch in the last segment. A
//     follower outside the ISR compares that batch with its leader's (unconfirmed.go). A replica
//     that leads, or restarts again before that, keeps it. So does one whose last batch has got its
//     predecessor's epoch before the checkpoint had the right one.
//   - Recovery may take a gap before the last batch for a flipped bit, and cut it, if the log has
//     no manifest or a checkpoint shows the end that it would have without the gap.
//   - Reads miss wrong offsets in two batches in a row, an offset that stays within a gap, and a
//     stale closed segment with the same size and first batch. The next scrub finds them
//     (batchsum.go), unless a compaction comes first, or the repair of another batch while no
//     replica has the whole segment. It takes a batch as it first finds it if Apache Kafka or an
//     older release wrote it, or if a restart or a truncation followed while its segment was active.
//   - In a compacted topic, and in a compressed batch of version 0 or 1, a wrong offset next to a
//     corrupt batch counts as a gap until the repair compares it with the other replicas. The
//     repair omits the records of that gap if no replica serves any during the comparison, or if
//     a replica has an equal batch at the wrong offset. If the only replica that answers has such
//     a batch at a wrong offset within a gap, the repair adopts that offset. To fetch the whole
//     segment instead would be worse: a replica that is compacted differently can bring back a
//     deleted key, or lack a tombstone that this log still needs.
//   - If a replica has records in such a gap and none confirms the batch's offset, the batch joins
//     the corrupt range although it may be valid. Two replicas then block each other's repair if
//     the other one needs that range. Serving the batch instead could spread a wrong offset.
//   - A repair keeps a batch between two corrupt ones unconfirmed if no other replica has it.
//   - In a topic that is no longer compacted, a gap can add up to three valid batches to a corrupt
//     range.
//   - A new epoch reaches leader-epoch-checkpoint seconds after its first batch. After a crash in
//     that time, recovery cuts the log at a corrupt range next to that batch.
//   - lockstepd verify finds a raised epoch in a log's last batch only after a clean shutdown.
//     Otherwise the batch may be the first of a new epoch, and only another replica can tell.
//   - A follower accepts a wrong offset in a response's only batch, so leaders validate what they
//     read from disk for it. Apache Kafka's leaders and older releases do not.
//
// Recovery reads the part above the recovery point from the device, because Linux keeps pages in
// its cache after their fsync has failed.
package storage
