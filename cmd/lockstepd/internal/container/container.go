// Package container turns the variables and mounted files of a container into a node's
// configuration. It understands those of the images apache/kafka and bitnami/kafka.
//
// A variable that has no effect is a warning, unless it is meant to restrict access: then Load
// fails.
package container

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/javaopts"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
)

const (
	mountedFile = "/mnt/shared/config/server.properties"
	imageOrigin = "the image's defaults"
)

// Environment is what a container is started with.
type Environment struct {
	Variables map[string]string
	// Parse parses the properties that Load has collected, with the JVM options of Variables.
	Parse func([]config.Property, javaopts.Properties) (*config.Config, []string, error)

	root string // precedes the fixed paths of the images; only tests set it
}

// Node is the node that a container runs.
type Node struct {
	Config     *config.Config
	ClusterID  string   // for new log directories
	FormatArgs []string // arguments of "lockstepd format" that bitnami's variables imply
}

// loader holds the state of one Load.
type loader struct {
	Environment
	isBitnami bool              // the defaults of bitnami's image apply
	props     []config.Property // a later one overrides an earlier one
	ignored   []config.Property // variables without effect, which may be access settings
	warnings  []string
	errs      []error
}

// Load returns the node that the environment describes, and warnings even if it fails.
func Load(env Environment) (Node, []string, error) {
	l := &loader{Environment: env}
	l.Variables = maps.Clone(env.Variables)
	maps.DeleteFunc(l.Variables, isServiceLink)
	l.detectBitnami()
	l.readMountedFiles()
	l.readVariables()
	l.addDefaults()
	l.readSecretFiles()
	java := l.javaProperties()
	l.addBitnamiTLS()
	scram := l.addBitnamiSASL(java)
	if err := errors.Join(l.errs...); err != nil {
		return Node{}, l.warnings, err
	}
	cfg, warnings, err := l.Parse(l.props, java)
	warnings = append(l.warnings, warnings...)
	if err == nil {
		err = errors.Join(cfg.CheckUnknown(l.ignored), l.checkPlaintext(cfg))
	}
	if err != nil {
		return Node{}, warnings, err
	}
	return Node{cfg, l.clusterID(cfg), l.bitnamiFormatArgs(cfg, scram)}, warnings, nil
}

func (l *loader) readMountedFiles() {
	for _, file := range []string{l.bitnamiFile("server.properties"), l.path(mountedFile)} {
		text, err := textfile.Read(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		props, parseErr := config.ParseProperties(file, text)
		l.props, l.errs = append(l.props, props...), append(l.errs, err, parseErr)
	}
}

// addDefaults makes a node that has neither roles nor listeners a cluster of its own.
func (l *loader) addDefaults() {
	isAlone := !l.isSet("process.roles") && !l.isSet("listeners")
	advertised := l.Variables[advertisedVariable]
	if !isAlone && advertised != "" && l.Variables["KAFKA_LISTENERS"] == "" &&
		l.Variables[bitnamiPrefix+"LISTENERS"] == "" && l.value("process.roles") != "controller" {
		l.set("listeners", onAllAddresses(advertised), advertisedVariable)
	}
	if l.isBitnami {
		l.addBitnamiDefaults()
	}
	if !l.isSet("log.dir") {
		l.setDefault("log.dirs", l.defaultLogDir())
	}
	if isAlone {
		l.setDefault("process.roles", "broker,controller")
		l.setDefault("node.id", cmp.Or(l.value("broker.id"), "1"))
		l.setDefault("controller.quorum.voters", l.value("node.id")+"@localhost:9093")
		l.setDefault("listeners", "PLAINTEXT://:9092,CONTROLLER://:9093")
		l.setDefault("advertised.listeners", "PLAINTEXT://localhost:9092")
		l.props = append(nodeconfig.Development(imageOrigin), l.props...)
	}
}

// onAllAddresses returns listeners with the names and ports of advertised ones.
func onAllAddresses(advertised string) string {
	var all []string
	for _, l := range config.SplitList(advertised) {
		name, address, _ := strings.Cut(l, "://")
		all = append(all, name+"://0.0.0.0"+address[max(strings.LastIndexByte(address, ':'), 0):])
	}
	return strings.Join(all, ",")
}

func (l *loader) set(key, value, origin string) {
	l.props = append(l.props, config.Property{Key: key, Value: value, Origin: origin})
}

func (l *loader) setDefault(key, value string) {
	if !l.isSet(key) {
		l.set(key, value, imageOrigin)
	}
}

func (l *loader) isSet(key string) bool {
	return slices.ContainsFunc(l.props, func(p config.Property) bool { return p.Key == key })
}

func (l *loader) value(key string) string {
	for _, p := range slices.Backward(l.props) {
		if p.Key == key {
			return strings.TrimSpace(p.Value)
		}
	}
	return ""
}

func (l *loader) warnf(format string, args ...any) {
	l.warnings = append(l.warnings, fmt.Sprintf(format, args...))
}

func (l *loader) failf(format string, args ...any) {
	l.errs = append(l.errs, fmt.Errorf(format, args...))
}

func (l *loader) path(parts ...string) string {
	return filepath.Join(append([]string{l.root}, parts...)...)
}

// exists is also true for a file that cannot be examined, so that reading it reports the error.
func exists(file string) bool {
	_, err := os.Stat(file)
	return !errors.Is(err, fs.ErrNotExist)
}
