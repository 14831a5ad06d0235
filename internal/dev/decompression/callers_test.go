package decompression

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// notByClients marks a caller that only gets batches that brokers have built.
const notByClients = ""

// notInDaemon marks a caller among the costly assertions.
const notInDaemon = ""

// callers maps each call of a function that decompresses or compresses to the place that tests it.
var callers = map[string]string{
	"core/wire/produce.go InspectProduce":                    "produce",
	"core/replica/preparation.go Apply":                      "recompression",
	"core/storage/sieve.go Skim":                             "compaction",
	"core/storage/sieve.go Rewrite":                          "compaction",
	"core/storage/timestamp.go Skim":                         "lookup",
	"core/dlq/composer.go Skim":                              "dead-letters",
	"core/internal/tier/entry.go Skim":                       "remote-metadata",
	"cmd/lockstepd/internal/kafkatools/dumplog.go NewReader": "dump-log",

	"cmd/lockstepd/internal/takeover/facts.go Each": notByClients,
	"core/coordinator/load.go Each":                 notByClients,
	"core/metadata/loader.go Each":                  notByClients,
	"core/raft/discard.go Each":                     notByClients,
	"core/raft/history.go Each":                     notByClients,
	"core/raft/snapshot.go Each":                    notByClients,
	"internal/admin/backup/tail.go Each":            notByClients,
	"internal/admin/backup/txnlog.go Each":          notByClients,
	"internal/admin/standby/evict.go Each":          notByClients,
	"internal/kafka/listing/listing.go Each":        notByClients,

	"core/storage/audit.go Skim": notInDaemon,
}

// arguments has the functions of package record that run a codec, with their number of arguments.
// That number tells them from others of the same name.
var arguments = map[string]int{
	"Each": 2, "Skim": 3, "Sift": 2, "AppendKept": 3, "Rewrite": 3, "Apply": 4,
	"Decompress": 3, "Compress": 2, "CompressLevel": 3,
	"InspectProduce": 1, "ValidateProduce": 1, "NewReader": 1,
}

var (
	daemonDirs = []string{"core", "cmd/lockstepd", "internal/admin", "internal/kafka",
		"internal/format", "disk", "network", "metrics"}
	codecDirs = []string{"core/record", "core/record/legacytest"}
)

func TestEveryCallerOfACodecIsListed(t *testing.T) {
	root, found := os.DirFS("../../.."), map[string]bool{}
	visit := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") ||
			slices.Contains(codecDirs, path.Dir(name)) {
			return err
		}
		source, err := fs.ReadFile(root, name)
		for _, call := range codecCalls(t, source) {
			found[name+" "+call] = true
		}
		return err
	}
	for _, dir := range daemonDirs {
		if err := fs.WalkDir(root, dir, visit); err != nil {
			t.Fatal(err)
		}
	}
	for _, call := range slices.Sorted(maps.Keys(found)) {
		if _, isListed := callers[call]; !isListed {
			t.Errorf("%s is not in callers: add a place that tests its memory", call)
		}
	}
	for call := range callers {
		if !found[call] {
			t.Errorf("%s is in callers, but not in the code", call)
		}
	}
}

// codecCalls also returns the imports of codecs, with which a file could bypass package record.
func codecCalls(t *testing.T, source []byte) (names []string) {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for _, spec := range file.Imports {
		for _, library := range []string{"klauspost/compress", "pierrec/lz4", "golang/snappy"} {
			if strings.Contains(spec.Path.Value, library) {
				names = append(names, library)
			}
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if call, isCall := n.(*ast.CallExpr); isCall && runsCodec(call) {
			names = append(names, call.Fun.(*ast.SelectorExpr).Sel.Name)
		}
		return true
	})
	return names
}

func runsCodec(call *ast.CallExpr) bool {
	f, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || len(call.Args) == 0 || arguments[f.Sel.Name] != len(call.Args) {
		return false
	}
	x, isName := f.X.(*ast.Ident)
	return f.Sel.Name != "NewReader" || isName && x.Name == "record"
}
