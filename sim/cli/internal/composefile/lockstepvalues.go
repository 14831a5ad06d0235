package composefile

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// lockstepSchema has the values that the chart in packaging/helm accepts, each with the keys that
// it may have. A test compares it with the chart's schema.
var lockstepSchema = map[string]string{
	"auth":          "acls superUsers usersSecret",
	"brokers":       "admissionPolicy affinity count decommissioned " + poolKeys,
	"controllers":   "affinity count separate " + poolKeys,
	"image":         "pullPolicy pullSecrets repository tag",
	"monitoring":    "dashboard dashboardLabels labels rules serviceMonitor",
	"networkPolicy": "clients enabled metrics standbys",
	"racks":         "fromZones",
	"standby":       "bootstrapServers clientSecret extraArgs",
	"tieredStorage": "bucket credentialsSecret endpoint pathStyle prefix region",
	"tls":           "certManager secret",

	"external": "allowUnauthenticated annotations firstNodePort host port sourceRanges type",

	"config": anyKey, "global": anyKey, "podAnnotations": anyKey, "podLabels": anyKey,
	"podSecurityContext": anyKey,

	"clusterId": "", "disruptionBudget": "", "enabled": "", "extraEnv": "", "extraVolumeMounts": "",
	"extraVolumes": "", "fullnameOverride": "", "maintenance": "", "onePodPerMachine": "",
	"openShift": "", "priorityClassName": "", "safeRestartTimeoutSeconds": "",
	"serviceAccountName": "",
}

const (
	poolKeys = "nodeSelector resources storage tolerations"
	anyKey   = "*"
)

// lockstepMarks are values that tell that chart from other charts.
var lockstepMarks = []string{
	"brokers.count", "controllers.count", "controllers.separate", "racks.fromZones",
	"auth.usersSecret", "tieredStorage.bucket",
}

var vendorImage = regexp.MustCompile(`(^|/)(apache|bitnami\w*|confluentinc|strimzi|wurstmeister)/`)

// lockstepChart finds the values of Lockstep's chart, at the top level or as those of dependencies.
// It returns nil for any other document.
func (d *document) lockstepChart() (found []*file) {
	if d.kind != "" {
		return nil
	}
	for _, e := range d.helmEntries(d.root) {
		f := &file{Reader: d.Reader, path: d.path, root: e.value}
		isNamed := e.key.Value == "lockstep" && (f.fitsLockstep() || f.hasLockstepValue())
		if isNamed || f.fitsLockstep() && (f.hasLockstepMark() || f.hasLockstepImage()) {
			found = append(found, f)
		}
	}
	if found == nil && d.isLockstepValues() {
		return []*file{d.file}
	}
	return found
}

// isLockstepValues decides for the top level. Only a file's name can tell values that have nothing
// but config from a part of another YAML file.
func (f *file) isLockstepValues() bool {
	name := filepath.Base(f.path)
	if f.hasLockstepMark() || strings.Contains(name, "lockstep") && f.hasLockstepValue() {
		return true
	}
	isOnlyConfig := len(f.helmEntries(f.root)) == 1 && f.has("config")
	return f.fitsLockstep() && !vendorImage.MatchString(f.helmAt("image.repository").Value) &&
		(!isOnlyConfig || strings.Contains(name, "values"))
}

func (f *file) has(path string) bool { return f.helmAt(path).Kind != 0 }

func (f *file) hasLockstepMark() bool { return slices.ContainsFunc(lockstepMarks, f.has) }

func (f *file) hasLockstepValue() bool {
	return f.hasLockstepMark() || f.has("config") || f.has("image.repository") || f.has("tls")
}

func (f *file) hasLockstepImage() bool {
	return strings.Contains(f.helmAt("image.repository").Value, "lockstep")
}

// fitsLockstep reports whether there are values, and the chart has all their keys.
func (f *file) fitsLockstep() bool {
	entries := f.helmEntries(f.root)
	for _, e := range entries {
		keys, isKnown := lockstepSchema[e.key.Value]
		isSection := e.value.Kind == yaml.MappingNode
		if !isKnown || e.value.Tag != "!!null" && isSection != (keys != "") {
			return false
		}
		for _, inner := range f.helmEntries(e.value) {
			if keys != anyKey && !slices.Contains(strings.Fields(keys), inner.key.Value) {
				return false
			}
		}
	}
	return len(entries) > 0
}

// noteUnknownChart notes settings that may be values of Lockstep's chart, but do not count as such.
func (d *document) noteUnknownChart() {
	mayBeValues := d.fitsLockstep()
	for _, e := range d.helmEntries(d.root) {
		f := &file{Reader: d.Reader, path: d.path, root: e.value}
		mayBeValues = mayBeValues || f.fitsLockstep() && f.hasLockstepValue()
	}
	if mayBeValues && d.kind == "" {
		d.note("%s: cannot tell the chart of these values, so Kafka's defaults apply; for "+
			"Lockstep's chart, add brokers.count", d.label)
	}
}
