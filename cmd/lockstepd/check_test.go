package main

import (
	"bytes"
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// checked runs "lockstepd check" on a file and returns what it foresees.
func checked(t *testing.T, text string, args ...string) (f forecast, code int) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "server.properties")
	write(t, file, text)
	var stdout, stderr bytes.Buffer
	code = runCheck(append([]string{file, "--json"}, args...), &stdout, &stderr)
	if err := json.Unmarshal(stdout.Bytes(), &f); err != nil {
		t.Fatalf("%v: %s%s", err, stdout.String(), stderr.String())
	}
	if (f.Starts && len(f.Errors) == 0) != (code == exitOK) {
		t.Errorf("starts: %v, but the exit code is %d", f.Starts, code)
	}
	return f, code
}

func TestCheckForeseesWhatAStartDoes(t *testing.T) {
	const listeners = "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n"
	dir := filepath.Join(t.TempDir(), "data")
	own := listeners + "log.dirs=" + dir + "\n"
	f, code := checked(t, own+"num.io.threads=8\n")
	if code != exitOK || !strings.Contains(strings.Join(f.Warnings, "\n"), "num.io.threads") || len(f.LogDirs) != 1 || f.LogDirs[0].State != "does not exist, and would be created" {
		t.Errorf("a new node: %+v", f)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("check has made the directory")
	}
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "meta.properties"), "version=1\ncluster.id=abc\nnode.id=7\ndirectory.id=AAAAAAAAQACAAAAAAAAAAQ\n")
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for name, c := range map[string]struct { // order: each alone
		text, set string
		code      int
		says      string
	}{
		"the directory of another node": {text: own, code: exitFailed, says: dir + " belongs to node 7, but node.id is 1"},
		"its own directory":             {text: own, set: "node.id=7", code: exitOK},
		"an unknown key":                {text: own + "log.dirz=1\n", code: exitUsage, says: `unknown key "log.dirz"`},
		"a taken port":                  {text: own, set: "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://" + taken.Addr().String(), code: exitFailed, says: "listener CONTROLLER"},
		"a quorum that is to be found":  {text: listeners + "log.dirs=" + dir + "/new\nprocess.roles=broker\ncontroller.quorum.bootstrap.servers=127.0.0.1:1\n", set: "listeners=PLAINTEXT://127.0.0.1:0", code: exitFailed, says: "is not formatted"},
	} {
		var args []string
		if c.set != "" {
			args = []string{"--set", c.set}
		}
		f, code := checked(t, c.text, args...)
		if code != c.code || !strings.Contains(strings.Join(f.Errors, "\n"), c.says) {
			t.Errorf("%s: exit code %d: %q", name, code, f.Errors)
		}
	}
}

func TestCheckIsReadByPeopleToo(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.properties")
	write(t, file, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs="+t.TempDir()+"\n")
	var stdout, stderr bytes.Buffer
	code := runCheck([]string{file}, &stdout, &stderr)
	if code != exitOK || !strings.HasSuffix(stdout.String(), "The node would start.\n") || stderr.Len() > 0 {
		t.Errorf("exit code %d:\n%s%s", code, stdout.String(), stderr.String())
	}
	if code := runCheck(nil, &stdout, &stderr); code != exitUsage {
		t.Errorf("without a file: exit code %d", code)
	}
}

// A shell reads ~ and $HOME, and a node does not. It would begin without records when it is started in another folder.
func TestLogDirectoryThatDependsOnTheFolderIsNamed(t *testing.T) {
	const listeners = "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n"
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for dir, text := range map[string]string{ // order: each alone
		"data": "log.dirs=data\n", "~/kafka": "log.dirs=/tmp,~/kafka\n", "C:kafka": `log.dir=C:\kafka` + "\n", "lockstep-data": "", "meta": "log.dirs=/tmp\nmetadata.log.dir=meta\n",
	} {
		f, _ := checked(t, listeners+text)
		if want := "log directory " + dir + " is a relative path: it is " + filepath.Join(here, dir) + " now"; !strings.Contains(strings.Join(f.Warnings, "\n"), want) {
			t.Errorf("%q: %q does not say %q", text, f.Warnings, want)
		}
		if f, _ := checked(t, listeners+text, "--set", "log.dirs=here"); strings.Contains(strings.Join(f.Warnings, "\n"), "log directory") {
			t.Errorf("%q, placed by --set: %q", text, f.Warnings)
		}
	}
}

func TestCheckWarnsOfAnHTTPPortThatTheNodeCannotOpen(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	text := "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\nlog.dirs=" + t.TempDir() + "\n"
	for address, wantsWarning := range map[string]bool{ // order: each alone
		"127.0.0.1:0": false, "http://127.0.0.1:0": true, "9094": true, taken.Addr().String(): true,
	} {
		f, code := checked(t, text+"http.listeners="+address+"\n")
		warns := strings.Contains(strings.Join(f.Warnings, "\n"), "Set http.listeners")
		if code != exitOK || warns != wantsWarning {
			t.Errorf("http.listeners=%s: exit code %d, warnings %q", address, code, f.Warnings)
		}
	}
}
