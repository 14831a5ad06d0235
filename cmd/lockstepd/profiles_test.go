package main

import (
	"net/http"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

func TestOnlyTheNodesFileEnablesProfiles(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no signal for a reload")
	}
	t.Parallel()
	p := newProc(t, "single", "--config", "server.properties")
	file := filepath.Join(p.dir, "server.properties")
	const fixed = "node.id=1\nlisteners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n" +
		"http.listeners=127.0.0.1:0\n"
	write(t, file, fixed)
	p.start()
	p.awaitReady()
	at := httpOf(p) + "/debug/pprof/"
	reload := func(text string, want int) {
		t.Helper()
		write(t, file, text)
		code, out := runCommand(t, p.dir, "reload", "--config", file, strconv.Itoa(p.process.PID()))
		if code != exitOK {
			t.Fatal(code, out)
		}
		eventually(t, "the reload takes effect", func() bool {
			code, _ := get(t, at+"heap")
			return code == want
		})
	}

	admin, on := kadm.NewClient(newClient(t, []string{p.addr()})), "true"
	altered, err := admin.AlterBrokerConfigs(deadline(t),
		[]kadm.AlterConfig{{Name: "http.profiles.enable", Value: &on}}, 1)
	if err != nil || altered[0].Err == nil {
		t.Errorf("a client has set the key: %v, %v", altered, err)
	}
	if code, _ := get(t, at+"heap"); code != http.StatusForbidden {
		t.Errorf("status %d by default", code)
	}

	reload(fixed+"http.profiles.enable=true\n", http.StatusOK)
	const gzip = "\x1f\x8b"
	for _, c := range []struct {
		path string
		code int
		has  string
	}{
		{"heap", http.StatusOK, gzip},
		{"allocs", http.StatusOK, gzip},
		{"profile?seconds=1", http.StatusOK, gzip},
		{"goroutine?debug=2", http.StatusOK, "wall.(*Loop).Run"},
		{"profile?seconds=301", http.StatusBadRequest, "the limit is 300"},
		{"cmdline", http.StatusNotFound, "not found"},
	} {
		if code, body := get(t, at+c.path); code != c.code || !strings.Contains(body, c.has) {
			t.Errorf("%s: status %d, %.100q", c.path, code, body)
		}
	}
	reload(fixed, http.StatusForbidden)
}
