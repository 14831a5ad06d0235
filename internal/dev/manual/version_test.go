package manual

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/base/release"
)

func TestEveryPlaceHasTheSameVersion(t *testing.T) {
	for file, pattern := range map[string]string{
		"clients/java/pom.xml":                     `(?m)^  <version>(.*)</version>`,
		"clients/python/pyproject.toml":            `(?m)^version = "(.*)"`,
		"clients/typescript/package.json":          `"version": "(.*)"`,
		"clients/typescript/package-lock.json":     `"lockstep-kafka",\s+"version": "(.*)"`,
		"clients/typescript/e2e/package-lock.json": `"lockstep-kafka",\s+"version": "(.*)"`,
		"packaging/helm/lockstep/Chart.yaml":       `(?m)^(?:version|appVersion): (.*)`,
		"docs/install.md":                          `lockstep[a-z0-9-]*?[-:](\d+\.\d+\.\d+)`,
		"docs/upgrades.md":                         `\| (\S+) \| this tree \|`,
	} {
		matches := regexp.MustCompile(pattern).FindAllStringSubmatch(read(t, file), -1)
		if len(matches) == 0 {
			t.Errorf("%s has no version", file)
		}
		for _, m := range matches {
			if m[1] != release.Number {
				t.Errorf("%s has the version %s, want %s", file, m[1], release.Number)
			}
		}
	}
}

// checkVersions runs the programs that a session has installed, and the package script's line.
func checkVersions(t *testing.T, s *session) {
	for _, command := range []string{
		"lockstep --version",
		"lockstepd --version",
		`eval "$(grep -E '^(number|VERSION)=' packaging/package)"; echo "deb $VERSION"`,
	} {
		output := s.shell(t, "unset VERSION; "+command, 0)
		if !strings.Contains(output, " "+release.Number) {
			t.Errorf("%s printed %q, want the version %s", command, output, release.Number)
		}
	}
}

func TestUpgradeTestsUseTheReleasesOfTheManual(t *testing.T) {
	row := regexp.MustCompile(`(?m)^\| ([\d.]+) \| ([0-9a-f]+) \| \d+ \|$`)
	rows := row.FindAllStringSubmatch(read(t, "docs/upgrades.md"), -1)
	if len(rows) == 0 {
		t.Fatal("docs/upgrades.md has no table of versions")
	}
	for _, m := range rows {
		if want := fmt.Sprintf("{%q, %q}", m[1], m[2]); !strings.Contains(read(t, "interop/upgrade.go"), want) {
			t.Errorf("interop/upgrade.go lacks the release %s", want)
		}
	}
	if newest := rows[0][2]; !strings.Contains(read(t, "scripts/apidiff"), "\nreleased="+newest+"\n") {
		t.Errorf("scripts/apidiff does not compare with the last release, %s", newest)
	}
}
