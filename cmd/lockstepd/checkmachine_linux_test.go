package main

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestCheckSeesASmallDiskInMemory(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"); err != nil {
		t.Skipf("no file system of its own can be had here: %v", err)
	}
	t.Cleanup(func() { unix.Unmount(dir, unix.MNT_DETACH) })
	f, code := checked(t, checkedListeners+"log.dirs="+dir+"/a/b\n")
	all := strings.Join(f.Warnings, "\n")
	if code != exitOK || !strings.Contains(all, "GB free") || !strings.Contains(all, "in-memory") {
		t.Errorf("exit code %d: %q, %q", code, f.Warnings, f.Errors)
	}
}
