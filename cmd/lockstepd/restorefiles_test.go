package main

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/internal/admin/backup"
)

func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestRestoreRejectsAnInvalidManifestAndWritesNothing(t *testing.T) {
	t.Parallel()
	dir := earlierBackup(t)
	file := filepath.Join(dir, "backup.json")
	original := read(t, file)
	type manifest = backup.Manifest
	first := func(m *manifest) *backup.Partition { return &m.Topics[0].Partitions[0] }
	for _, c := range []struct {
		says   string
		change func(m *manifest)
	}{
		{`file name "../../x"`, func(m *manifest) { first(m).Files[0].Name = "../../x" }},
		{`file name "../meta.properties"`, func(m *manifest) { first(m).Files[0].Name = "../meta.properties" }},
		{`file name "/x"`, func(m *manifest) { first(m).Files[0].Name = "/x" }},
		{`file name ".."`, func(m *manifest) { first(m).Files[0].Name = ".." }},
		{"listed twice", func(m *manifest) { first(m).Files[0] = first(m).Files[1] }},
		{"negative size", func(m *manifest) { first(m).Files[0].Size = -1 }},
		{`topic "../x": name`, func(m *manifest) { m.Topics[0].Name = "../x" }},
		{"reserved", func(m *manifest) { m.Topics[0].Name = "__cluster_metadata" }},
		{"same name or id", func(m *manifest) { m.Topics[0].Name = m.Topics[1].Name }},
		{"not 16 bytes", func(m *manifest) { m.Topics[0].ID = "x" }},
		{"retention.ms", func(m *manifest) { m.Topics[0].Retention = map[string]string{"retention.ms": "x"} }},
		{"numbered from 0", func(m *manifest) { first(m).Index = -1 }},
		{"range of offsets", func(m *manifest) { first(m).Start = first(m).End + 1 }},
		{"leaderEpoch -2", func(m *manifest) { first(m).LeaderEpoch = -2 }},
		{"replicas: []", func(m *manifest) { first(m).Replicas = nil }},
		{"replicas [7]", func(m *manifest) { first(m).Replicas = []int32{7} }},
		{"brokers: []", func(m *manifest) { m.Brokers = nil }},
		{"not a cluster id", func(m *manifest) { m.Cluster += "\nnode.id=2" }},
	} {
		var m manifest
		mustSucceed(t, json.Unmarshal([]byte(original), &m))
		c.change(&m)
		text, err := json.Marshal(m)
		mustSucceed(t, err)
		write(t, file, string(text))
		into := t.TempDir()
		code, out := runCommand(t, into, "restore", dir)
		if left, _ := os.ReadDir(into); code != exitFailed || !strings.Contains(out, c.says) ||
			len(left) > 0 {
			t.Errorf("%s: exit code %d, wrote %v: %s", c.says, code, left, out)
		}
	}
}

// Each name is moved out of the backup, and something else takes its place.
func TestRestoreReadsOnlyRegularFilesWithinTheBackup(t *testing.T) {
	t.Parallel()
	const segment = "events-0/00000000000000000000.log"
	pipe := func(_, name string) error { return syscall.Mkfifo(name, 0o600) }
	for _, c := range []struct {
		name, says string
		replace    func(moved, name string) error
	}{
		{segment, "escapes", os.Symlink}, {"events-0", "escapes", os.Symlink},
		{"backup.json", "escapes", os.Symlink}, {"__cluster_metadata-0", "escapes", os.Symlink},
		{segment, "not a regular file", pipe},
	} {
		dir, moved := earlierBackup(t), filepath.Join(t.TempDir(), "moved")
		name := filepath.Join(dir, c.name)
		mustSucceed(t, os.Rename(name, moved), c.replace(moved, name))
		code, out := runCommand(t, t.TempDir(), "restore", dir, "--accept-deletions")
		if code != exitFailed || !strings.Contains(out, c.says) {
			t.Errorf("%s: exit code %d: %s", c.name, code, out)
		}
	}
}

func TestRestoreFollowsNoLinkOutOfALogDirectory(t *testing.T) {
	t.Parallel()
	dir := earlierBackup(t)
	for _, link := range []string{"restore.unfinished", "restore.unfinished.tmp", ".lock",
		"events-0", "meta.properties"} {
		home := t.TempDir()
		data, other := filepath.Join(home, "lockstep-data"), filepath.Join(home, "other")
		write(t, other, "not the broker's")
		mustSucceed(t, os.Mkdir(data, 0o755))
		write(t, filepath.Join(data, ".notes"), "the operator's")
		if link != "restore.unfinished" {
			write(t, filepath.Join(data, "restore.unfinished"), "")
		}
		mustSucceed(t, os.Symlink(other, filepath.Join(data, link)))
		code, out := runCommand(t, home, "restore", dir, "--accept-deletions")
		if read(t, other) != "not the broker's" || read(t,
			filepath.Join(data, ".notes")) != "the operator's" {
			t.Errorf("with the link %s, restore changed a file that is not its own: %s", link, out)
		}
		if code != exitOK && link != "restore.unfinished" {
			t.Errorf("with the link %s: exit code %d: %s", link, code, out)
		}
	}
}

// A repeated restore empties the log directory first.
func TestRestoreDoesNotDeleteABackupWithinTheLogDirectory(t *testing.T) {
	t.Parallel()
	dir := earlierBackup(t)
	data := filepath.Dir(dir)
	write(t, filepath.Join(data, "restore.unfinished"), "")
	code, out := runCommand(t, t.TempDir(), "restore", dir, "--accept-deletions",
		"--set", "log.dirs="+data)
	if code != exitFailed || !strings.Contains(out, "contains the backup") ||
		read(t, filepath.Join(dir, "backup.json")) == "" {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// The first log directory has lost its marker, and the second has not.
func TestRestoreThatWasInterruptedBetweenTwoDirectoriesFinishes(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	args := []string{"restore", earlierBackup(t), "--accept-deletions", "--set", "log.dirs=a,b"}
	mustRun(t, home, args...)
	marker := filepath.Join(home, "b", "restore.unfinished")
	write(t, marker, "of another restore\n")
	if code, out := runCommand(t, home, args...); code != exitFailed ||
		!strings.Contains(out, "a is not empty") {
		t.Errorf("exit code %d: %s", code, out)
	}
	write(t, marker, "Node 1 of brokers [1] has all of the backup of cluster rQkyQhx0RXK1G344OU8ZPA "+
		"from 1798225600227.\n")
	mustRun(t, home, args...)
	if _, err := os.Stat(marker); err == nil {
		t.Error("the marker is still there")
	}
}

// exposed lists the files with a text that users other than the owner can read.
func exposed(t *testing.T, dir, text string) (names []string) {
	t.Helper()
	mustSucceed(t, filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
		mustSucceed(t, err)
		info, err := e.Info()
		switch {
		case err != nil:
			return err
		case info.Mode()&0o077 == 0 && e.IsDir():
			return fs.SkipDir
		case info.Mode()&0o077 != 0 && !e.IsDir() && strings.Contains(read(t, name), text):
			names = append(names, name)
		}
		return nil
	}))
	return names
}

// The directories exist, and every user may enter them.
func TestOnlyTheOwnerCanReadCredentials(t *testing.T) {
	t.Parallel()
	const user = "some-user"
	ports := freePorts(t, 2)
	p := newProc(t, "restored", "--set",
		fmt.Sprintf("listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d", ports[0], ports[1]))
	out := t.TempDir()
	mustSucceed(t, os.Mkdir(p.data(), 0o755), os.Chmod(p.data(), 0o755), os.Chmod(out, 0o755))
	mustRun(t, p.dir, "restore", earlierBackup(t), "--accept-deletions", "--add-scram",
		"SCRAM-SHA-256=[name="+user+",password=pw]")
	p.start()
	p.awaitReady()
	mustRun(t, ".", "backup", "--bootstrap-server", p.addr(), "--out", out, "--credentials")
	p.terminate()
	for _, dir := range []string{p.data(), out} {
		if names := exposed(t, dir, user); !mentions(t, dir, user) || names != nil {
			t.Errorf("%s has the credentials: %v; other users can read %v", dir, mentions(t, dir, user),
				names)
		}
	}
}
