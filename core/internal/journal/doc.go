// Package journal makes small appends to many files durable with one fsync.
//
// The owner writes to a file as ever, and then gives the same bytes to the journal instead of
// fsyncing the file. The journal writes the appends of all files as one frame, and fsyncs that.
// After a crash, Replay writes the bytes that their files lack, before the owner opens any. After
// kill -9 they lack none, so that replay needs no space.
//
// # Generations
//
// The journal has two files, each named after a generation. One takes frames. When it is full, the
// other takes over, and a checkpoint begins: it fsyncs the files that have entries in the full one,
// and then renames that one to the next free generation. A frame is valid only under the name that
// it was written under, so the renamed file is empty, and its blocks are used again. An fsync after
// an overwrite needs no update of the file system's metadata.
//
// # Old records never come back
//
// A file with entries is only appended to. Before the owner truncates, renames or removes it or its
// directory, it calls Release, which waits for a checkpoint. So the journal has no entry that
// cancels another one. The owner then calls Forget, and within seconds the journal writes zeros
// over its old frames.
//
// A checkpoint fsyncs a file only if it has entries, and those have replaced an fsync. So frequent
// checkpoints cost about as much as no journal.
//
// # Outdated journals
//
// A copy over an older copy keeps files that the journal has renamed or removed. Replay ignores one
// if the directory has a generation that replaced it, or if its serial is below that of another
// file or below LeastSerial. That is exact if the last copy was of a stopped broker.
//
// A copy of a running broker may have only the older journal. So Replay also leaves a file alone
// that ends before its entries, or in which the owner finds evidence of a change. It reports each
// file that is missing or left without its entries.
//
// # Other brokers
//
// A broker that ignored the journal would lose records, and a later replay would overwrite its own.
// So the journal's directory looks like a log that cannot be opened: its first segment is a
// directory. Releases before 1.5.0 fail on it, and Apache Kafka fails on Guard before it opens any
// log. A clean shutdown removes both.
//
// # Limits
//
// A broker fsyncs the segments when half of the journal is full. A partition with more than 64 KiB
// waiting fsyncs its own segment.
//
//   - The journal grows with the first writes, up to the smaller of log.journal.max.bytes (64 MiB)
//     and a sixteenth of the disk. If that is 0 or less than two batches, or the disk is full, each
//     partition fsyncs its own segment.
//   - A truncation, deletion or move of a segment with records in the journal waits until all such
//     segments are fsynced.
//   - In a copy of a running broker, and with a journal of release 1.5.0, a segment that was
//     truncated and not written since looks as after a power loss. It gets the records back.
//     So does one in which a single equal batch followed, until its epoch is checkpointed.
//   - Releases before 1.5.0 recover other logs before they fail, and may delete segments. The owner
//     restores a log that they have emptied, and reports any other missing segment.
package journal
