//go:build helm

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/verdict"
)

// dependencies are the values of an application's chart, each with the key of Lockstep's.
var dependencies = map[string]string{
	"chart-dependency.yaml": "lockstep", "chart-under-lockstep.yaml": "lockstep",
	"chart-under-kafka.yaml": "kafka",
}

// packaging/helm/test runs this test, with the path of helm in HELM.
func TestVerdictReadsValuesAsHelmDoes(t *testing.T) {
	chart := filepath.Dir(chartValues)
	files, err := filepath.Glob("testdata/verdict/chart*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	more, err := filepath.Glob("../../packaging/kubernetes/testdata/s*.yaml")
	if err != nil || len(more) == 0 {
		t.Fatal(more, err)
	}
	development := filepath.Join(chart, "values-development.yaml")
	for _, file := range append(append(files, more...), chartValues, development) {
		t.Run(filepath.Base(file), func(t *testing.T) { compareWithHelm(t, chart, file) })
	}
	compareWithHelm(t, chart, development, "testdata/verdict/chart-spelled.yaml")
}

// compareWithHelm compares the cluster of some values with that of the objects that Helm renders.
func compareWithHelm(t *testing.T, chart string, files ...string) {
	image := "image.repository=registry.example.com/kafka"
	if alias, ok := dependencies[filepath.Base(files[0])]; ok {
		chart, image = parentChart(t, chart, alias), alias+"."+image
	}
	var stderr strings.Builder
	helm := exec.Command(os.Getenv("HELM"), "template", "a", chart, "--kube-version", "1.35.0",
		"--set", image, "--values", strings.Join(files, ","))
	helm.Stderr = &stderr
	objects, err := helm.Output()
	if err != nil {
		t.Fatalf("helm: %v: %s", err, &stderr)
	}
	rendered := filepath.Join(t.TempDir(), "objects.yaml")
	if err := os.WriteFile(rendered, objects, 0o600); err != nil {
		t.Fatal(err)
	}
	o := verdictOptions{seeds: 1, workers: 1}
	want, err := o.read([]string{rendered})
	if err != nil {
		t.Fatal(err)
	}
	got, err := o.read(files)
	if err != nil {
		t.Fatal(err)
	}
	for _, machines := range [][]verdict.Machine{got.Setup.Machines, want.Setup.Machines} {
		slices.SortFunc(machines, func(a, b verdict.Machine) int {
			return strings.Compare(fmt.Sprint(a), fmt.Sprint(b))
		})
	}
	if !reflect.DeepEqual(got.Setup, want.Setup) {
		t.Errorf("%s:\n got %+v\nwant %+v", files, got.Setup, want.Setup)
	}
}

// parentChart writes a chart that has another one as its dependency.
func parentChart(t *testing.T, dependency, alias string) (dir string) {
	dir = t.TempDir()
	text := "{apiVersion: v2, name: shop, version: 1.0.0, dependencies: " +
		"[{name: lockstep, version: '*', alias: " + alias + "}]}"
	if err := os.WriteFile(filepath.Join(dir, "Chart.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	helm := exec.Command(os.Getenv("HELM"), "package", dependency, "-d", filepath.Join(dir, "charts"))
	if out, err := helm.CombinedOutput(); err != nil {
		t.Fatalf("helm: %v: %s", err, out)
	}
	return dir
}
