package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The providers of Kafka's, by their classes. Others would have to be loaded.
const (
	envProvider       = "org.apache.kafka.common.config.provider.EnvVarConfigProvider"
	fileProvider      = "org.apache.kafka.common.config.provider.FileConfigProvider"
	directoryProvider = "org.apache.kafka.common.config.provider.DirectoryConfigProvider"
)

// providersPrefix begins the keys that say what a provider is, and what it may read.
const providersPrefix = "config.providers."

// Readers get what values refer to, from the machine that they are on.
type Readers struct {
	Env       func(name string) (string, bool)
	File      func(path string) ([]Property, error) // a file of properties
	Directory func(path, name string) (string, error)
}

// references are of the form ${provider:key} or ${provider:path:key}.
var references = regexp.MustCompile(`\$\{([^}:]*):(?:([^}]*):)?([^}:]*)\}`)

// Resolve replaces what values refer to (KIP-297), by the providers that config.providers names: environment variables, files of
// properties and directories with a file for each secret. What a reference gives is taken as it is. Errors name the reference, never
// what it has given.
func Resolve(props []Property, from Readers) ([]Property, error) {
	set := map[string]string{}
	for _, p := range props {
		set[p.Key] = strings.TrimSpace(p.Value)
	}
	providers := map[string]*provider{}
	for _, name := range SplitList(set["config.providers"]) {
		p, err := newProvider(name, set, from)
		if err != nil {
			return nil, err
		}
		providers[name] = p
	}
	if len(providers) == 0 {
		return props, nil
	}
	var resolved []Property
	var errs []error
	for _, p := range props {
		if strings.HasPrefix(p.Key, providersPrefix) {
			continue
		}
		value, err := replace(p.Value, providers)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %s: %w", p.Origin, p.Key, err))
		}
		p.Value = value
		resolved = append(resolved, p)
	}
	return resolved, errors.Join(errs...)
}

// provider is one that values may refer to.
type provider struct {
	read    func(path, key string) (string, error)
	allowed []string       // paths, and what is below them; nil: all
	names   *regexp.Regexp // of environment variables; nil: all
}

func newProvider(name string, set map[string]string, from Readers) (*provider, error) {
	prefix := providersPrefix + name + "."
	p := &provider{allowed: SplitList(set[prefix+"param.allowed.paths"])}
	switch class := set[prefix+"class"]; class {
	case envProvider:
		p.read = func(_, key string) (string, error) { return fromEnv(from, key) }
	case fileProvider:
		p.read = func(path, key string) (string, error) { return fromFile(from, path, key) }
	case directoryProvider:
		p.read = from.Directory
	default:
		return nil, fmt.Errorf("%sclass: %q is not one of %s, %s, %s", prefix, class, envProvider, fileProvider, directoryProvider)
	}
	if pattern := set[prefix+"param.allowlist.pattern"]; pattern != "" {
		names, err := regexp.Compile(`^(?:` + pattern + `)$`)
		if err != nil {
			return nil, fmt.Errorf("%sparam.allowlist.pattern: %w", prefix, err)
		}
		p.names = names
	}
	return p, nil
}

var errAbsent = errors.New("there is no such value")

func fromEnv(from Readers, name string) (string, error) {
	if value, ok := from.Env(name); ok {
		return value, nil
	}
	return "", errAbsent
}

func fromFile(from Readers, path, key string) (string, error) {
	props, err := from.File(path)
	if err != nil {
		return "", err
	}
	at := len(props) - 1
	for at >= 0 && props[at].Key != key {
		at--
	}
	if at < 0 {
		return "", errAbsent
	}
	return props[at].Value, nil
}

func replace(value string, providers map[string]*provider) (string, error) {
	var errs []error
	replaced := references.ReplaceAllStringFunc(value, func(whole string) string {
		parts := references.FindStringSubmatch(whole)
		p := providers[parts[1]]
		if p == nil {
			return whole
		}
		found, err := p.get(parts[2], parts[3])
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", whole, err))
		}
		return found
	})
	return replaced, errors.Join(errs...)
}

var errNotAllowed = errors.New("the provider may not read that")

func (p *provider) get(path, key string) (string, error) {
	isBelow := func(dir string) bool {
		dir = strings.TrimSuffix(dir, "/")
		return path == dir || strings.HasPrefix(path, dir+"/")
	}
	isHidden := strings.Contains(path, "..") || strings.ContainsAny(key, "/\\") && path != ""
	if p.allowed != nil && (isHidden || !slices.ContainsFunc(p.allowed, isBelow)) || p.names != nil && !p.names.MatchString(key) {
		return "", errNotAllowed
	}
	return p.read(path, key)
}
