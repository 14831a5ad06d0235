package harness

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// cgroup limits the memory of one process. It is a new child of this process's own cgroup.
type cgroup struct {
	dir     string
	version cgroupVersion
}

// cgroupVersion has the names that differ between the versions of cgroups.
type cgroupVersion struct {
	name       string
	controller string // in /proc/self/cgroup, and below /sys/fs/cgroup
	limit      string
	swap       string // 0 in this file forbids swapping
	events     string // counts oom_kill
}

var (
	cgroupV1 = cgroupVersion{"cgroup v1", "memory", "memory.limit_in_bytes", "memory.swappiness",
		"memory.oom_control"}
	cgroupV2 = cgroupVersion{"cgroup v2", "", "memory.max", "memory.swap.max", "memory.events"}
)

// newCgroup moves a process into a new cgroup with a limit in bytes. It changes no existing
// cgroup, so with v2 it fails unless the memory controller is already enabled for children.
func newCgroup(pid int, limit int64) (*cgroup, error) {
	parent, version, err := ownCgroup()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "lockstep-test-")
	if err != nil {
		return nil, err
	}
	c := &cgroup{dir, version}
	if err := c.confine(pid, limit); err != nil {
		c.remove()
		return nil, err
	}
	return c, nil
}

// ownCgroup returns the directory of the cgroup that controls the memory of this process.
func ownCgroup() (string, cgroupVersion, error) {
	text, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", cgroupVersion{}, err
	}
	for _, version := range []cgroupVersion{cgroupV1, cgroupV2} {
		if _, rest, found := strings.Cut(string(text), ":"+version.controller+":"); found {
			path, _, _ := strings.Cut(rest, "\n")
			return filepath.Join("/sys/fs/cgroup", version.controller, path), version, nil
		}
	}
	return "", cgroupVersion{}, fmt.Errorf("no memory controller in %q", text)
}

func (c *cgroup) confine(pid int, limit int64) error {
	if err := c.set(c.version.limit, limit); err != nil {
		return err
	}
	err := c.set(c.version.swap, 0)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a kernel may lack swap
		return err
	}
	return c.set("cgroup.procs", int64(pid))
}

// set writes to a file of the kernel. It never creates one.
func (c *cgroup) set(name string, value int64) error {
	file, err := os.OpenFile(filepath.Join(c.dir, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteString(strconv.FormatInt(value, 10))
	return err
}

func (c *cgroup) hasKilled() bool {
	return readCount(filepath.Join(c.dir, c.version.events), "oom_kill ") > 0
}

// remove fails only while a child of the process is still running.
func (c *cgroup) remove() { _ = os.Remove(c.dir) }
