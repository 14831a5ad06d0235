package platform

import (
	"net"
	"strings"
	"testing"
)

func TestWarningsNameWhatEachSystemLacks(t *testing.T) {
	flushes := func(dir string) bool { return dir == "/apfs" }
	for goos, want := range map[string][]string{
		"linux":   nil,
		"windows": {"not tested on Windows", "not fsynced", "rename a directory", "SIGTERM"},
		"darwin":  {"not tested on macOS", "/smb does not support F_FULLFSYNC"},
		"freebsd": {"not tested on freebsd"},
	} {
		got := warnings(goos, []string{"/apfs", "/smb"}, flushes)
		if len(got) != len(want) {
			t.Fatalf("%s: got %q, want lines about %q", goos, got, want)
		}
		for i := range want {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%s: %q lacks %q", goos, got[i], want[i])
			}
		}
	}
}

func TestDialOfAClosedPortIsRefused(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	held, err := net.Dial("tcp", l.Addr().String()) // it keeps a port on which no process listens
	if err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	if _, err := net.Dial("tcp", held.LocalAddr().String()); !IsRefused(err) || IsReset(err) {
		t.Errorf("dial: %v", err)
	}
}

func TestSpaceOfADirectoryIsKnown(t *testing.T) {
	if total, usable, err := Space(t.TempDir()); err != nil || usable < 0 || total < usable {
		t.Errorf("total %d, usable %d, error %v", total, usable, err)
	}
}
