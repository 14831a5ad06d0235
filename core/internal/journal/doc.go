// Package journal makes small appends to many files durable with one fsync.
//
// The owner writes to a file as ever, and then gives the same bytes to the journal instead of
// fsyncing the file. The journal writes the appends of all files as one frame, and fsyncs that.
// After a crash, Replay writes the bytes to their files again, before the owner opens any.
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
// cancels another one, and a corrupt or outdated journal can lack records but cannot add any.
//
// A checkpoint fsyncs a file only if it has entries, and those have replaced an fsync. So frequent
// checkpoints cost about as much as no journal.
//
// # Other brokers
//
// A broker that ignored the journal would lose records, and a later replay would overwrite its own.
// So the journal's directory looks like a log that cannot be opened: its first segment is a
// directory. Apache Kafka and older releases fail on it. A clean shutdown removes the directory.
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
package journal
