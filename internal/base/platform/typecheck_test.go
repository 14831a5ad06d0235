package platform

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// A cross-compilation takes two CPU minutes. A type check finds the same mistakes in seconds,
// because it generates no code and skips the function bodies of other modules.
func TestCommandsAndKafkatestCompileOnWindowsAndMacOS(t *testing.T) {
	fset, parsed := token.NewFileSet(), map[string]*ast.File{}
	for _, target := range [][2]string{{"windows", "amd64"}, {"darwin", "arm64"}} {
		checked := map[string]*types.Package{}
		for _, p := range listPackages(t, target[0], target[1]) {
			var files []*ast.File
			for _, name := range p.GoFiles {
				name = filepath.Join(p.Dir, name)
				if parsed[name] == nil {
					f, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
					if err != nil {
						t.Fatal(err)
					}
					parsed[name] = f
				}
				files = append(files, parsed[name])
			}
			config := types.Config{
				IgnoreFuncBodies: !p.Module.Main,
				Importer:         importer{checked, p.ImportMap},
				Sizes:            types.SizesFor("gc", target[1]),
				Error:            func(err error) { t.Errorf("%s: %v", target[0], err) },
			}
			checked[p.ImportPath], _ = config.Check(p.ImportPath, fset, files, nil)
		}
		if checked["github.com/lockstep/lockstep/cmd/lockstepd"] == nil {
			t.Fatalf("%s: lockstepd was not checked", target[0])
		}
	}
}

// listedPackage is a part of the output of go list.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          struct{ Main bool }
}

// listPackages returns each package after its imports.
func listPackages(t *testing.T, goos, goarch string) (all []listedPackage) {
	list := exec.Command("go", "list", "-deps", "-pgo=off",
		"-json=ImportPath,Dir,GoFiles,ImportMap,Module", "./cmd/lockstep", "./cmd/lockstepd", "./kafkatest")
	list.Dir, list.Stderr = "../../..", os.Stderr
	list.Env = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0")
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list for %s: %v", goos, err)
	}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	return all
}

type importer struct {
	checked  map[string]*types.Package
	vendored map[string]string
}

func (i importer) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	if vendored, ok := i.vendored[path]; ok {
		path = vendored
	}
	return i.checked[path], nil
}
