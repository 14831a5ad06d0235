// Command chaos runs five lockstepd processes under random faults, and then checks the clients'
// history and the replicas' bytes.
//
//	go run ./chaos [--for 20m] [--seed N] [--dir DIR] [--json FILE]
//	go run ./chaos --check DIR
//
// It needs Linux, root or user namespaces, nft, ip, nsenter and the commit f5e87f1. Without one of
// them it prints "chaos: skipped" and the reason, and fails only if $CI is set. The exit code is 0
// if the run passed, 1 after a violation, and 2 if it could not run. The directory of a failed run
// stays, with history.jsonl and the nodes' logs and data; --check repeats the check on it.
//
// # The run
//
// Each node is a broker and a voter, in a network namespace of its own. The nodes form three zones
// (broker.rack) of two, two and one. Partitions have three replicas and min.insync.replicas=2.
// The franz-go clients are an idempotent producer, two transactional ones, a classic and a KIP-848
// group, a group that copies a topic in transactions, many groups with a single commit, and three
// read_committed consumers. One topic is compacted, and one is tiered to a directory. Both have
// transactions too.
//
// The nodes start as f5e87f1, are upgraded one by one to this tree, and are rolled back near the
// end. Faults continue throughout, on one or two nodes at a time: kill -9, SIGSTOP, and dropped or
// rejected packets. The cluster must recover after each round. Only while all nodes run this tree,
// the run also injects these:
//
//   - All nodes are killed at once.
//   - A zone of two nodes is killed, or falls silent.
//   - A link between two nodes drops large packets, loses some, is slow, or works one way.
//   - One file of one node is corrupted.
//
// That can be any file in the log directory. It gets a flipped bit or zeros, or is cut, removed, or
// replaced by an older version or another partition's file. The node is stopped, killed or, if it
// validates all reads for consumers, running. It may exit only for meta.properties or quorum-state,
// and must then name the file, which the run restores.
//
// The seed determines the sequence of faults in each phase, but not the timing of the processes.
// Each kind of fault occurs in each run, so a run takes some minutes even with a shorter --for.
//
// # The rules
//
// A violation starts with the name of its rule:
//
//	lost          an acknowledged or consumed record, or a compacted key's last value, is missing
//	duplicated    a record is stored at two offsets
//	moved         producers, consumers and disks disagree about an offset
//	reordered     the offsets of a producer or consumer do not rise
//	invented      a record is stored or consumed that no client sent with that content
//	atomicity     a transaction has two outcomes, the wrong one, or none
//	isolation     a consumer has read an open or aborted transaction
//	exactly-once  a record has no committed copy, or several
//	skipped       a consumer or group has missed a committed record, of either tier
//	offsets       a group's committed offset is lost, or is one that it never committed
//	corrupt       a local or remote segment has a malformed batch or a wrong CRC
//	diverged      two copies of a batch differ in a byte, or in a record after compaction
//	gap           a replica lacks offsets that are not in the remote tier
//	compaction    a replica lacks a marker or the last value of a key
//	crash         a node has exited by itself, or did not shut down cleanly
//	stall         a recovery or a repair took more than three minutes without a fault
//	fatal         an idempotent write has failed, or a consumer's log was truncated
//	idle          a workload, a kind of fault, compaction or tiering did nothing
//	planted       the check has missed a batch that was cut out of a copy of the run's data
//
// The rules on segments also cover the internal topics and the metadata log.
//
// # Limits
//
// The page cache survives kill -9, so the run does not test fsync. Disks and the object store never
// fail, and tombstones and remote segments never expire.
// The check reads no index or snapshot. The run has no TLS, ACLs, share groups or reassignments.
package main
