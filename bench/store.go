package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// storeKind is the remote store of a row's cluster. Empty: the cluster has no tiered storage.
type storeKind string

const (
	directoryStore storeKind = "directory"
	s3Store        storeKind = "S3"
)

// store is the remote store of one cluster.
type store interface {
	// properties returns the lines of server.properties that select the store.
	properties() []string
	// segments returns the objects that have the records of a segment, in the order of their keys.
	segments(ctx context.Context) ([]object, error)
	// locate returns the path or the URL at which a program without credentials reads a segment.
	locate(ctx context.Context, o object) (string, error)
	// copyPlainly stores so many bytes under a key, durably, and reads them back.
	copyPlainly(ctx context.Context, key string, from *os.File, size int64) error
	// pids are those of the store's server, if it has one.
	pids() []int
	stop()
}

type object struct {
	key  string
	size int64
}

func sizeOf(objects []object) (sum int64) {
	for _, o := range objects {
		sum += o.size
	}
	return sum
}

// start makes an empty store below dir.
func (k storeKind) start(ctx context.Context, dir string) (store, error) {
	dir = filepath.Join(dir, "store")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	if k == s3Store {
		return startBucket(ctx, dir)
	}
	return directory(dir), nil
}

// lacks returns why a server cannot use this kind of store on this machine, or nothing.
func (k storeKind) lacks(s server) string {
	if k == s3Store && s3Program() == "" {
		return "S3_SERVER does not name the S3 server; make bench installs it with micromamba"
	}
	if k != "" && s.program == kafka {
		const jar = "kafka-storage-*-test-fixtures.jar"
		if found, _ := filepath.Glob(filepath.Join(s.binary, jar)); len(found) == 0 {
			return "KAFKA_LIB has no " + jar + " with LocalTieredStorage: scripts/kafka-jars gets it"
		}
	}
	return ""
}

// tieredProperties is the configuration of tiered storage, the same for lockstepd and Kafka.
// Segments are copied and deleted sooner than by default. All settings of reads have their default.
func tieredProperties(s store, nodes int) []string {
	return append(s.properties(),
		"remote.log.storage.system.enable=true",
		"remote.log.metadata.manager.listener.name=PLAINTEXT",
		"rlmm.config.remote.log.metadata.topic.num.partitions=1",
		fmt.Sprint("rlmm.config.remote.log.metadata.topic.replication.factor=", nodes),
		fmt.Sprint("rlmm.config.remote.log.metadata.topic.min.isr=", min(nodes, 2)),
		"remote.log.manager.task.interval.ms=200",
		"log.retention.check.interval.ms=200")
}

// directory is a store in the layout of Kafka's LocalTieredStorage.
type directory string

func (d directory) properties() []string {
	return []string{
		"remote.log.storage.manager.class.name=" +
			"org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
		"rsm.config.dir=" + string(d),
	}
}

func (d directory) segments(context.Context) ([]object, error) {
	return logFiles(filepath.Join(string(d), "kafka-tiered-storage", topic+"-0-*"))
}

func (d directory) locate(_ context.Context, o object) (string, error) {
	paths, err := filepath.Glob(filepath.Join(string(d), "kafka-tiered-storage", "*", o.key))
	if len(paths) != 1 {
		return "", errors.Join(err, fmt.Errorf("the store has %d files named %s", len(paths), o.key))
	}
	return paths[0], nil
}

func (d directory) copyPlainly(_ context.Context, key string, from *os.File, size int64) error {
	file, err := os.Create(filepath.Join(string(d), key))
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := io.CopyN(file, from, size); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	_, err = discard(io.NewSectionReader(file, 0, size), make([]byte, mib))
	return err
}

// discard reads r to its end. The wrapper hides the ReadFrom of io.Discard, which reads only 8 KiB
// at a time.
func discard(r io.Reader, buffer []byte) (int64, error) {
	return io.CopyBuffer(struct{ io.Writer }{io.Discard}, r, buffer)
}

func (directory) pids() []int { return nil }
func (directory) stop()       {}

// logFiles returns the files of segments in the directories that match a pattern, by name.
func logFiles(dirs string) (files []object, err error) {
	names, err := filepath.Glob(filepath.Join(dirs, "*"+logSuffix))
	for _, name := range names {
		info, err := os.Stat(name)
		if errors.Is(err, fs.ErrNotExist) || strings.HasPrefix(filepath.Base(name), ".") {
			continue // deleted meanwhile, or not complete
		}
		if err != nil {
			return nil, err
		}
		files = append(files, object{filepath.Base(name), info.Size()})
	}
	return files, err
}

const logSuffix = ".log"
