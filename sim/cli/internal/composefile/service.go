package composefile

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
	"go.yaml.in/yaml/v3"
)

const (
	maxReplicas = 100
	maxExtends  = 10
)

// service is a service of a compose file.
type service struct {
	name, label string
	// The variables of environment override those of env_file. In each, a later one wins.
	envFile, environment []config.Property
	replicas             int
	hasProfile           bool
	mountsProperties     bool
}

// services returns the services of a compose file. In format 1 they are at the top level.
func (f *file) services() []entry {
	services := f.entries(f.get(f.root, "services"), 0)
	if len(services) > 0 {
		return services
	}
	return slices.DeleteFunc(f.entries(f.root, 0), func(e entry) bool {
		return f.get(e.value, "environment").Kind == 0 || !f.hasImage(e.value)
	})
}

func (f *file) hasImage(n *yaml.Node) bool {
	return f.get(n, "image").Kind != 0 || f.get(n, "build").Kind != 0
}

func (f *file) readServices(entries []entry) error {
	dotenv, err := f.readEnvFile(f.beside(".env"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f.dotenv = map[string]string{}
	for _, p := range dotenv {
		f.dotenv[p.Key] = p.Value
	}
	if f.get(f.root, "include").Kind != 0 {
		f.note("%s: included files were not read; name them as arguments", filepath.Base(f.path))
	}
	for _, e := range entries {
		name := e.key.Value
		at := slices.IndexFunc(f.known, func(s *service) bool { return s.name == name })
		if at < 0 || f.hasImage(e.value) {
			at = len(f.known)
			label := fmt.Sprintf("%s (%s)", filepath.Base(f.path), name)
			f.known = append(f.known, &service{name: name, label: label, replicas: 1})
		}
		if err := f.readService(f.known[at], e.value, 0); err != nil {
			return err
		}
	}
	return nil
}

func (f *file) beside(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(filepath.Dir(f.path), name)
}

func (f *file) readService(s *service, n *yaml.Node, depth int) error {
	if err := f.readExtends(s, f.get(n, "extends"), depth); err != nil {
		return err
	}
	f.readEnvFiles(s, f.get(n, "env_file"))
	s.environment = append(s.environment, f.environment(f.get(n, "environment"))...)
	s.hasProfile = s.hasProfile || len(f.get(n, "profiles").Content) > 0
	for _, volume := range f.items(f.get(n, "volumes")) {
		s.mountsProperties = s.mountsProperties || strings.Contains(volume.Value, "/server.properties")
	}
	for _, count := range []*yaml.Node{f.get(n, "scale"), f.get(f.get(n, "deploy"), "replicas")} {
		if replicas, err := strconv.Atoi(f.interpolate(count.Value)); err == nil {
			s.replicas = min(replicas, maxReplicas)
		}
	}
	return nil
}

func (f *file) readExtends(s *service, extends *yaml.Node, depth int) error {
	if extends.Kind == 0 {
		return nil
	}
	base, name := f, extends.Value+f.get(extends, "service").Value
	if other := f.get(extends, "file").Value; other != "" {
		base = &file{Reader: f.Reader, path: f.beside(f.interpolate(other)), dotenv: f.dotenv}
		text, err := textfile.Read(base.path)
		if err != nil {
			return fmt.Errorf("%s: extends: %w", f.origin(extends.Line), err)
		}
		roots, err := parse(base.path, text)
		if err != nil {
			return err
		}
		if len(roots) > 0 {
			base.root = roots[0]
		}
	}
	n := base.get(base.get(base.root, "services"), name)
	switch {
	case n.Kind == 0:
		return fmt.Errorf("%s: extends: there is no service %q", f.origin(extends.Line), name)
	case depth == maxExtends:
		return fmt.Errorf("%s: extends: a cycle, or more than %d levels", f.origin(extends.Line), maxExtends)
	}
	return base.readService(s, n, depth+1)
}

// readEnvFiles only notes a missing file: people leave out the one with their secrets.
func (f *file) readEnvFiles(s *service, files *yaml.Node) {
	for _, item := range f.items(files) {
		name := f.interpolate(item.Value + f.get(item, "path").Value)
		props, err := f.readEnvFile(f.beside(name))
		if err != nil && f.get(item, "required").Value != "false" {
			f.note("%s: the env_file cannot be read, so its variables do not count", f.origin(item.Line))
		}
		s.envFile = append(s.envFile, props...)
	}
}

// environment reads a mapping, or a list of NAME=VALUE. A name alone takes the caller's variable.
func (f *file) environment(n *yaml.Node) (props []config.Property) {
	add := func(name, value string, hasValue bool, line int) {
		if !hasValue {
			value = "${" + name + "}"
		}
		value = strings.TrimSpace(f.interpolate(value))
		props = append(props, config.Property{Key: name, Value: value, Origin: f.origin(line)})
	}
	if n.Kind == yaml.SequenceNode {
		for _, item := range f.items(n) {
			name, value, hasValue := strings.Cut(item.Value, "=")
			add(name, value, hasValue, item.Line)
		}
	}
	for _, e := range f.entries(n, 0) {
		add(e.key.Value, e.value.Value, e.value.Tag != "!!null", e.key.Line)
	}
	return props
}

const bitnamiDefault = "bitnami/kafka's default"

// IsBitnamiDefault reports whether a value comes from that image. Lockstep's image does not set it.
func IsBitnamiDefault(p config.Property) bool { return p.Origin == bitnamiDefault }

// properties returns the last value of each KAFKA_ variable, in rising order of precedence.
func (s *service) properties() (props []config.Property) {
	var bitnami, apache []config.Property
	seen := map[string]bool{}
	for _, p := range slices.Backward(slices.Concat(s.envFile, s.environment)) {
		switch {
		case seen[p.Key]:
		case strings.HasPrefix(p.Key, "KAFKA_CFG_"):
			bitnami = append(bitnami, p)
		case strings.HasPrefix(p.Key, "KAFKA_"):
			apache = append(apache, p)
		}
		seen[p.Key] = true
	}
	if seen["KAFKA_CFG_PROCESS_ROLES"] || seen["KAFKA_CFG_ZOOKEEPER_CONNECT"] {
		props = []config.Property{
			{Key: "offsets.topic.replication.factor", Value: "1", Origin: bitnamiDefault},
			{Key: "transaction.state.log.replication.factor", Value: "1", Origin: bitnamiDefault},
			{Key: "transaction.state.log.min.isr", Value: "1", Origin: bitnamiDefault},
		}
	}
	slices.Reverse(bitnami)
	slices.Reverse(apache)
	return slices.Concat(props, bitnami, apache)
}

// isNode reports whether the service runs a broker or a controller. Confluent's examples give their
// setup containers KAFKA_BROKER_ID=ignored.
func (s *service) isNode() bool {
	if isApplication(s.properties()) {
		return false
	}
	return slices.ContainsFunc(s.properties(), func(p config.Property) bool {
		name := strings.TrimPrefix(strings.TrimPrefix(p.Key, "KAFKA_"), "CFG_")
		isMark := slices.Contains(nodeMarks, name) || p.Key == "KAFKA_CFG_ZOOKEEPER_CONNECT"
		return isMark && p.Value != "ignored"
	})
}
