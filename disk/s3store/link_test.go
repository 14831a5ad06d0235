package s3store

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestOnlyTheDaemonLinksTheS3Client(t *testing.T) {
	wasm := []string{"GOOS=js", "GOARCH=wasm"}
	for _, c := range []struct {
		pkg   string
		env   []string
		links bool
	}{
		{"./cmd/lockstep", nil, false}, {"./kafkatest", nil, false}, {"./serve", nil, false},
		{"./page/wasm", wasm, false}, {"./cmd/lockstepd", nil, true},
	} {
		list := exec.Command("go", "list", "-deps", c.pkg)
		list.Dir, list.Env, list.Stderr = "../..", append(os.Environ(), c.env...), os.Stderr
		out, err := list.Output()
		if err != nil {
			t.Fatalf("go list %s: %v", c.pkg, err)
		}
		if links := strings.Contains(string(out), "github.com/minio/"); links != c.links {
			t.Errorf("%s links the S3 client: %t", c.pkg, links)
		}
	}
}
