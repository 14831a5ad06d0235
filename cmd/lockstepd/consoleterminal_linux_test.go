package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// onTerminal runs a tool with a terminal as its output, and returns what the terminal shows. With
// typed, the terminal is also the input.
func (c consoles) onTerminal(role, flags, typed string) string {
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	mustSucceed(c.t, err)
	defer screen.Close()
	mustSucceed(c.t, unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(screen.Fd()), unix.TIOCGPTN)
	mustSucceed(c.t, err)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	mustSucceed(c.t, err)
	cmd := c.command(role, flags)
	cmd.Stdout = terminal
	if typed != "" {
		cmd.Stdin = terminal
		fmt.Fprint(screen, typed)
	}
	mustSucceed(c.t, cmd.Run())
	terminal.Close()
	shown, _ := io.ReadAll(screen) // it ends with EIO
	return string(shown)
}

func TestConsoleToolsPromptAndEscapeOnATerminal(t *testing.T) {
	t.Parallel()
	c := newConsoles(t)
	const controlD = "\x04"
	got := c.onTerminal("producer", "--topic t", "a\t\x1b[2J\n"+controlD)
	if strings.Count(got, ">") != 2 {
		t.Errorf("prompts for a line and the end: %q", got)
	}
	if got := c.onTerminal("producer", "--topic t", ""); got != "" {
		t.Errorf("without a terminal as input: %q", got)
	}
	got = c.onTerminal("consumer", "--topic t --from-beginning --max-messages 1", "")
	if want := "a\t\\u001b[2J\r\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
