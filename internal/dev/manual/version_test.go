package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/base/release"
)

// earlierRelease matches a version and its commit in the table of docs/upgrades.md.
var earlierRelease = regexp.MustCompile(`(?m)^\| ([\d.]+) \| ([0-9a-f]+) \| \d+ \|$`)

func TestEveryPlaceHasTheSameVersion(t *testing.T) {
	for file, pattern := range map[string]string{
		"clients/java/pom.xml":                     `(?m)^  <version>(.*)</version>`,
		"clients/python/pyproject.toml":            `(?m)^version = "(.*)"`,
		"clients/typescript/package.json":          `"version": "(.*)"`,
		"clients/typescript/package-lock.json":     `"lockstep-kafka",\s+"version": "(.*)"`,
		"clients/typescript/e2e/package-lock.json": `"lockstep-kafka",\s+"version": "(.*)"`,
		"packaging/helm/lockstep/Chart.yaml":       `(?m)^(?:version|appVersion): (.*)`,
		"docs/install.md":                          `lockstep[a-z0-9-]*?[-:](\d+\.\d+\.\d+)`,
		"docs/kubernetes.md":                       `(?:kafka:|version: )(\d+\.\d+\.\d+)`,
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
	rows := earlierRelease.FindAllStringSubmatch(read(t, "docs/upgrades.md"), -1)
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

// namedReleases returns the version numbers and commits of earlier releases that text names.
func namedReleases(upgrades, text string) (named []string) {
	for _, m := range earlierRelease.FindAllStringSubmatch(upgrades, -1) {
		name := regexp.MustCompile(`(?:^|[^\w.])(v?` + regexp.QuoteMeta(m[1]) + `|` + m[2] + `)\b`)
		if found := name.FindStringSubmatch(text); found != nil {
			named = append(named, found[1])
		}
	}
	return named
}

func TestOnlyUpgradesNamesEarlierReleases(t *testing.T) {
	// The last three list upgrade tests, or compare with the last release.
	exempt := []string{
		"docs/upgrades.md", "docs/COMPATIBILITY.md", "docs/figures.md", "docs/evidence.md",
	}
	upgrades := read(t, "docs/upgrades.md")
	if len(namedReleases(upgrades, upgrades)) == 0 {
		t.Fatal("docs/upgrades.md has no table of versions")
	}
	for _, page := range docsPages(t) {
		if slices.Contains(exempt, page) {
			continue
		}
		for _, name := range namedReleases(upgrades, read(t, page)) {
			t.Errorf("%s names the release %s: move that remark to docs/upgrades.md", page, name)
		}
	}
}

func TestNamedReleasesAreFound(t *testing.T) {
	const upgrades = "| 1.4.0 | this tree | 2 |\n| 1.3.0 | c0ffee3 | 2 |\n" +
		"| 1.2.0 | c0ffee2 | 1 |\n| 1.1.0 | c0ffee1 | 1 |\n"
	const text = "1.4.0, Kafka 11.1.0, 10.1.1.0 and build c0ffee2 differ from versions before 1.3.0."
	got, want := fmt.Sprint(namedReleases(upgrades, text)), "[1.3.0 c0ffee2]"
	if got != want {
		t.Errorf("named releases: %s, want %s", got, want)
	}
}
