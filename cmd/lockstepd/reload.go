package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/base/platform"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

// runReload is "lockstepd reload": it has a running node take from its file what may change while it runs. A file with a mistake in it
// does not get that far.
func runReload(args []string, stdout, stderr io.Writer) int {
	flags := pflag.NewFlagSet("lockstepd reload", pflag.ContinueOnError)
	file := flags.StringP("config", "c", "", "the node's server.properties `file`, to be checked first")
	flags.Usage = func() {
		terminal.Help(stdout, "Make a running lockstepd reload its configuration. The node logs "+
			"which keys have changed, and\nwhich of them need a restart.\n\nUsage: lockstepd "+
			"reload --config FILE PID", flags)
	}
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	var pid int
	if err == nil {
		pid, err = checkReload(*file, flags.Args())
	}
	if err != nil {
		return usageError(stderr, err)
	}
	process, err := os.FindProcess(pid)
	if err == nil {
		err = process.Signal(platform.ReloadSignal)
	}
	if err != nil {
		fmt.Fprintf(stderr, "lockstepd: reload: process %d: %v\n", pid, err)
		return exitFailed
	}
	return exitOK
}

func checkReload(file string, args []string) (pid int, err error) {
	if platform.ReloadSignal == nil {
		return 0, errors.New("reload: Windows has no signal for a reload; restart the node")
	}
	if file == "" || len(args) != 1 {
		return 0, errors.New("reload: --config and the id of the running process are required")
	}
	if pid, err = strconv.Atoi(args[0]); err != nil || pid <= 1 {
		return 0, fmt.Errorf("reload: %q is not a process id", args[0])
	}
	if name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); err == nil && strings.TrimSpace(string(name)) != "lockstepd" {
		return 0, fmt.Errorf("reload: process %d is not lockstepd: the signal would terminate it", pid)
	}
	props, err := readProperties(file)
	if err == nil {
		_, _, err = parseConfig(props)
	}
	return pid, err
}
