package main

import (
	"bufio"
	"io"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
)

func TestHangupIsAControlledShutdown(t *testing.T) {
	// Under nohup a child inherits that SIGHUP is ignored, unless its parent handles the signal.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGHUP)
	p := single(t)
	signal.Stop(handled)
	p.signal(syscall.SIGHUP)
	if code := p.awaitExit(); code != exitOK || !strings.Contains(p.logged(), "the shutdown is complete") {
		t.Errorf("exit code %d, its log:\n%s", code, p.logged())
	}
}

// A broker whose log goes to "| head", or to a test harness that waits for one line, outlives that reader.
func TestBrokerOutlivesTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	cmd := daemonCommand(t, "--set", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
	cmd.Dir = t.TempDir()
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer cmd.Process.Kill()
	addr := ""
	for lines := bufio.NewScanner(log); addr == "" && lines.Scan(); {
		if m := readyLine.FindStringSubmatch(lines.Text()); m != nil {
			addr = m[1]
		}
	}
	log.Close()
	for range 3 {
		causeALogLine(t, addr)
	}
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("it did not end in order: %v", err)
	}
}

// causeALogLine sends what is no request, and waits until the broker has closed the connection.
func causeALogLine(t *testing.T, addr string) {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatalf("the broker does not listen any more: %v", err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, conn); err != nil {
		t.Log(err) // a reset is as good as an end
	}
}
