package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// runCommand runs one of lockstepd's commands to its end.
func runCommand(t *testing.T, dir string, args ...string) (code int, out string) {
	t.Helper()
	cmd := daemonCommand(t, args...)
	cmd.Dir = dir
	text, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(text)
}

func mustRun(t *testing.T, dir string, args ...string) string {
	t.Helper()
	code, out := runCommand(t, dir, args...)
	if code != exitOK {
		t.Fatalf("lockstepd %s: exit code %d\n%s", strings.Join(args, " "), code, out)
	}
	return out
}

// backUp makes a backup in a new directory.
func backUp(t *testing.T, seeds []string, args ...string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "backup")
	t.Log(mustRun(t, ".", append([]string{"backup", "--bootstrap-server", strings.Join(seeds, ","), "--out", dir}, args...)...))
	return dir
}

// restored makes nodes of a backup and starts them. They have the configuration of the nodes in
// like, but ports of their own.
func restored(t *testing.T, like []*proc, dir string, args ...string) (nodes []*proc) {
	t.Helper()
	nodes = restoredBut(t, like, dir, -1, args...)
	startAll(nodes)
	return nodes
}

// restoredBut makes the nodes, and restores all but one of them.
func restoredBut(t *testing.T, like []*proc, dir string, but int, args ...string) (nodes []*proc) {
	t.Helper()
	ports := freePorts(t, 2*len(like))
	var texts []string
	for _, p := range like {
		texts = append(texts, read(t, filepath.Join(p.dir, "server.properties")))
	}
	for i, p := range like {
		text := texts[i]
		for j := range like {
			old := listenersOf(t, texts[j])
			for k, port := range old {
				text = strings.ReplaceAll(text, ":"+port, fmt.Sprintf(":%d", ports[2*j+k]))
			}
		}
		q := newProc(t, "restored "+p.name, "--config", "server.properties")
		write(t, filepath.Join(q.dir, "server.properties"), text)
		for _, name := range []string{"ca.pem", "node.pem"} {
			if content, err := os.ReadFile(filepath.Join(p.dir, name)); err == nil {
				write(t, filepath.Join(q.dir, name), string(content))
			}
		}
		if i != but {
			mustRun(t, q.dir, append([]string{"restore", dir, "--config", "server.properties"}, args...)...)
		}
		nodes = append(nodes, q)
	}
	return nodes
}

// listenersOf are the two ports that a node listens on.
func listenersOf(t *testing.T, properties string) (ports []string) {
	t.Helper()
	_, rest, _ := strings.Cut(properties, "listeners=")
	line, _, _ := strings.Cut(rest, "\n")
	for _, l := range strings.Split(line, ",") {
		ports = append(ports, l[strings.LastIndexByte(l, ':')+1:])
	}
	if len(ports) != 2 {
		t.Fatalf("listeners: %s", line)
	}
	return ports
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Consumers read, producers write, and each transaction has the offsets of what it is made of: in the restored cluster the
// work goes on where the backup has cut it, and still each number is there exactly once.
func TestBackupOfABusyClusterShowsOneMoment(t *testing.T) {
	t.Parallel()
	for name, opts := range protocols {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := newCluster(t, 3, threeNodesTxn)
			seeds := addrs(nodes)
			client := newClient(t, seeds)
			createTopic(t, client, 3, 3, "2")
			if _, err := kadm.NewClient(client).CreateTopic(deadline(t), 4, 3, nil, "input"); err != nil {
				t.Fatal(err)
			}
			sent := 0
			send := func(client *kgo.Client, n int) {
				for range n {
					if err := client.ProduceSync(deadline(t), &kgo.Record{Topic: "input", Value: []byte(strconv.Itoa(sent))}).FirstErr(); err != nil {
						t.Fatal(err)
					}
					sent++
				}
			}
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			var running sync.WaitGroup
			for i := range 2 {
				running.Go(func() { transform(ctx, t, seeds, fmt.Sprint("worker-", i), opts...) })
			}
			send(client, 300)
			acked := sent
			var dir string
			made := make(chan struct{})
			go func() {
				defer close(made)
				dir = backUp(t, seeds)
			}()
			for isMade := false; !isMade; {
				select {
				case <-made:
					isMade = true
				default:
					send(client, 10)
				}
			}
			cancel()
			running.Wait()

			again := addrs(restored(t, nodes, dir))
			known := map[string]bool{}
			for _, r := range readTopic(t, again, "input") {
				known[string(r.Value)] = true
			}
			for n := range acked {
				if !known[strconv.Itoa(n)] {
					t.Fatalf("%d was acknowledged before the backup began, and is not in it", n)
				}
			}
			t.Logf("%d numbers were sent before the backup, %d until it ended, %d are in it", acked, sent, len(known))
			ctx, cancel = context.WithCancel(context.Background())
			defer cancel()
			for i := range 2 {
				running.Go(func() { transform(ctx, t, again, fmt.Sprint("worker-", i), opts...) })
			}
			counts := map[string]int{}
			eventually(t, "all is transformed", func() bool {
				clear(counts)
				for _, values := range readCommitted(t, again) {
					for value, n := range values {
						counts[value] += n
					}
				}
				return len(counts) >= len(known)
			})
			cancel()
			running.Wait()
			for value, n := range counts {
				if n != 1 || !known[value] {
					t.Errorf("%s is there %d times, and was in the input: %v", value, n, known[value])
				}
			}
		})
	}
}

// readTopic reads a topic up to where it ends by now.
func readTopic(t *testing.T, seeds []string, name string) (all []*kgo.Record) {
	t.Helper()
	client := newClient(t, seeds, kgo.ConsumeTopics(name), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	admin := kadm.NewClient(client)
	ends, err := admin.ListEndOffsets(deadline(t), name)
	starts, err2 := admin.ListStartOffsets(deadline(t), name)
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	left := int64(0)
	ends.Each(func(o kadm.ListedOffset) {
		start, _ := starts.Lookup(o.Topic, o.Partition)
		left += o.Offset - start.Offset
	})
	for left > 0 {
		fetched := client.PollFetches(deadline(t))
		if err := fetched.Err(); err != nil {
			t.Fatal(err)
		}
		all = append(all, fetched.Records()...)
		left -= int64(fetched.NumRecords())
	}
	return all
}

// restoredAlone is a single node with all that a backup has.
func restoredAlone(t *testing.T, dir string, args ...string) *proc {
	t.Helper()
	p := newProc(t, "restored", append([]string{"--set", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"}, args...)...)
	mustRun(t, p.dir, "restore", dir)
	p.start()
	p.awaitReady()
	return p
}

// Several backups, since a moment that tears a transaction is only met now and then.
func TestBackupHasEachTransactionWholeOrNotAtAll(t *testing.T) {
	t.Parallel()
	for name, opts := range protocols {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const partitions, backups = 6, 6
			nodes := newCluster(t, 3, threeNodesTxn)
			seeds := addrs(nodes)
			createTopic(t, newClient(t, seeds), partitions, 3, "2")
			l := newLedger(t, seeds, partitions, opts...)
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			var running sync.WaitGroup
			for i := range 4 {
				running.Go(func() { l.run(ctx, fmt.Sprint("producer-", i)) })
			}
			var made []*ledger
			var dirs []string
			for range backups {
				l.awaitCommits(20)
				l.mu.Lock()
				made = append(made, &ledger{t: t, partitions: partitions, committed: maps.Clone(l.committed)})
				l.mu.Unlock()
				dirs = append(dirs, backUp(t, seeds))
			}
			cancel()
			running.Wait()
			for i, then := range made {
				p := restoredAlone(t, dirs[i], "--set", "transaction.abort.timed.out.transaction.cleanup.interval.ms=200")
				then.aborted, then.seeds = l.aborted, []string{p.addr()}
				then.verify()
				p.kill()
			}
		})
	}
}

func TestBackupLeavesNothingHalfDoneUnnoticed(t *testing.T) {
	t.Parallel()
	p := single(t)
	client := newClient(t, []string{p.addr()})
	createTopic(t, client, 2, 1, "1")
	value := bytes.Repeat([]byte("x"), 100_000)
	for i := range 200 {
		client.Produce(deadline(t), &kgo.Record{Topic: topic, Partition: int32(i % 2), Value: value}, nil)
	}
	if err := client.Flush(deadline(t)); err != nil {
		t.Fatal(err)
	}
	dir := backUp(t, []string{p.addr()})
	restore := func(from string) (int, string) { return runCommand(t, t.TempDir(), "restore", from) }
	if code, out := runCommand(t, ".", "backup", "--bootstrap-server", p.addr(), "--out", dir); code != exitFailed || !strings.Contains(out, "contains a finished backup") {
		t.Errorf("a second backup in the same directory: %d, %s", code, out)
	}
	if code, out := runCommand(t, ".", "backup", "--bootstrap-server", p.addr(), "--out", p.dir); code != exitFailed || !strings.Contains(out, "is not empty") {
		t.Errorf("a backup where something else is: %d, %s", code, out)
	}
	segment := filepath.Join(dir, topic+"-0", "00000000000000000000.log")
	whole := read(t, segment)
	for name, damaged := range map[string]string{"cut": whole[:len(whole)-1], "flipped": whole[:5000] + "y" + whole[5001:], "longer": whole + "\x00"} {
		write(t, segment, damaged)
		into := t.TempDir()
		code, out := runCommand(t, into, "restore", dir)
		if code != exitFailed || !strings.Contains(out, "has changed since the backup") {
			t.Errorf("a %s file is restored: %d, %s", name, code, out)
		}
		// A node that is started all the same says so, and does not begin with half of the records.
		if code, out := runCommand(t, into); code != exitFailed || !strings.Contains(out, "lockstepd restore has not finished there") {
			t.Errorf("a node starts with a part of a backup: %d, %s", code, out)
		}
		write(t, segment, whole)
		mustRun(t, into, "restore", dir)
		if code, out := runCommand(t, into, "restore", dir); code != exitFailed || !strings.Contains(out, "is not empty") {
			t.Errorf("a restore over a node's data: %d, %s", code, out)
		}
	}
	if err := os.Remove(segment); err != nil {
		t.Fatal(err)
	}
	if code, out := restore(dir); code != exitFailed || !strings.Contains(out, "the backup is incomplete") {
		t.Errorf("a file is missing: %d, %s", code, out)
	}
	write(t, filepath.Join(dir, "backup.unfinished"), "")
	if code, out := restore(dir); code != exitFailed || !strings.Contains(out, "was not finished") {
		t.Errorf("an unfinished backup is restored: %d, %s", code, out)
	}
	mustRun(t, ".", "backup", "--bootstrap-server", p.addr(), "--out", dir) // anew
	if code, out := restore(dir); code != exitOK {
		t.Errorf("the backup after an unfinished one: %d, %s", code, out)
	}
	if code, out := restore(t.TempDir()); code != exitFailed || !strings.Contains(out, "is not a backup") {
		t.Errorf("an empty directory is restored: %d, %s", code, out)
	}
}
