package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
)

const checkedListeners = "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n"

func TestCheckSeesAClockThatIsBehind(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "replication-offset-checkpoint")
	write(t, file, "0\n0\n")
	cfg := &config.Config{LogDirs: []string{dir}}
	if w := strings.Join(checkClock(cfg, time.Now()), "\n"); strings.Contains(w, "the clock is behind") {
		t.Error(w)
	}
	if w := strings.Join(checkClock(cfg, time.Now().Add(-24*time.Hour)), "\n"); !strings.Contains(w, "the clock is behind") || !strings.Contains(w, file) {
		t.Errorf("warnings: %q", w)
	}
}

func TestCheckSeesALowLimitOfOpenFiles(t *testing.T) {
	if w := checkOpenFiles(1024); len(w) != 1 || !strings.Contains(w[0], "open files is 1024") {
		t.Errorf("a limit of 1024: %q", w)
	}
	if w := checkOpenFiles(1 << 20); len(w) != 0 {
		t.Errorf("a limit of a million: %q", w)
	}
}

func TestCheckSeesAnUnfinishedRestore(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "restore.unfinished"), "")
	f, code := checked(t, checkedListeners+"log.dirs="+dir+"\n")
	if code != exitFailed || !strings.Contains(strings.Join(f.Errors, "\n"), "lockstepd restore has not finished there") {
		t.Errorf("exit code %d: %q", code, f.Errors)
	}
}

func TestCheckSeesADirectoryThatCannotBeWritten(t *testing.T) {
	if os.Getuid() == 0 {
		t.Skip("root may write everywhere")
	}
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o500); err != nil {
		t.Fatal(err)
	}
	f, code := checked(t, checkedListeners+"log.dirs="+dir+"/data\n")
	if code != exitFailed || !strings.Contains(strings.Join(f.Errors, "\n"), "may not write") {
		t.Errorf("exit code %d: %q", code, f.Errors)
	}
}

func TestCheckSeesCertificatesThatOthersRefuse(t *testing.T) {
	a := testcerts.New("test authority")
	dir := t.TempDir()
	write(t, filepath.Join(dir, "own.pem"), string(a.Issue("n1").PEM())) // of localhost and 127.0.0.1
	write(t, filepath.Join(dir, "ca.pem"), string(a.PEM()))
	write(t, filepath.Join(dir, "another.pem"), string(testcerts.New("stranger").PEM()))
	text := "listeners=SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlistener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT\nlog.dirs=" + dir + "/data\n" +
		"inter.broker.listener.name=SSL\nssl.keystore.location=" + dir + "/own.pem\n"
	for name, c := range map[string]struct{ set, says string }{ // order: each alone
		"all is right":        {set: "ssl.truststore.location=" + dir + "/ca.pem"},
		"another's name":      {"advertised.listeners=SSL://192.0.2.1:9092", "192.0.2.1"},
		"another's authority": {"ssl.truststore.location=" + dir + "/another.pem", "unknown authority"},
	} {
		f, code := checked(t, text, "--set", c.set)
		all := strings.Join(f.Warnings, "\n")
		if code != exitOK || strings.Contains(all, "clients will reject") != (c.says != "") || !strings.Contains(all, c.says) {
			t.Errorf("%s: exit code %d: %q, %q", name, code, f.Warnings, f.Errors)
		}
	}
}

func TestCertificatesAreMadeAndRenewed(t *testing.T) {
	dir := t.TempDir()
	mustRun(t, dir, "certificates", "--out", "x", "n1,localhost,127.0.0.1", "n2")
	first := read(t, filepath.Join(dir, "x", "n1.pem"))
	mustRun(t, dir, "certificates", "--out", "x", "n1,localhost,127.0.0.1")
	if read(t, filepath.Join(dir, "x", "n1.pem")) == first {
		t.Error("the certificate is not renewed")
	}
	for _, name := range []string{"n1.pem", "ca.key"} {
		if info, err := os.Stat(filepath.Join(dir, "x", name)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", name, info.Mode(), err)
		}
	}
	text := "listeners=SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlistener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT\ninter.broker.listener.name=SSL\n" +
		"log.dirs=" + dir + "/data\nssl.keystore.location=" + dir + "/x/n1.pem\nssl.truststore.location=" + dir + "/x/ca.pem\n"
	if f, code := checked(t, text); code != exitOK || strings.Contains(strings.Join(f.Warnings, "\n"), "certificate") {
		t.Errorf("exit code %d: %q, %q", code, f.Warnings, f.Errors)
	}
	if err := os.Remove(filepath.Join(dir, "x", "ca.key")); err != nil {
		t.Fatal(err)
	}
	if code, out := runCommand(t, dir, "certificates", "--out", "x", "n3"); code != exitFailed || !strings.Contains(out, "ca.key") {
		t.Errorf("without the authority's key: %d, %s", code, out)
	}
}
