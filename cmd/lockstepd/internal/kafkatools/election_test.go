package kafkatools

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnElectionFileNeverStandsForOtherPartitions(t *testing.T) {
	const entry = `{"topic": "t", "partition": %d}`
	for text, want := range map[string]string{
		`{}`:                               "lists no partitions",
		`{"partitions": []}`:               "lists no partitions",
		`{"partitions": [{"topic": "t"}]}`: "entry 1 lacks",
		`partitions`:                       "invalid character",
		fmt.Sprintf(`{"partitions": [`+entry+`,`+entry+`,`+entry+`]}`, 2, 0, 2): "[t-0 t-2] <nil>",
	} {
		tool := &electionTool{file: filepath.Join(t.TempDir(), "partitions.json")}
		if err := os.WriteFile(tool.file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		err := tool.readPartitions()
		if got := fmt.Sprint(tool.partitions, err); !strings.Contains(got, want) {
			t.Errorf("%s: %s", text, got)
		}
	}
}
