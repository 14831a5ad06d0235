package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAReportIsOneFileWithItsRun(t *testing.T) {
	file := filepath.Join(t.TempDir(), "run.html")
	code, out, _ := call("report", brokenFile(t), "--out", file, "--page", "https://example.org/")
	text, err := os.ReadFile(file)
	if err != nil || code != 1 || !strings.Contains(out, "P9 broken") {
		t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	if linkIn(t, string(text), "https://example.org/") == "" ||
		strings.Contains(string(text), "RECORDING") ||
		strings.Contains(string(text), "src=") {
		t.Error("the report lacks its recording, or needs other files")
	}
}
