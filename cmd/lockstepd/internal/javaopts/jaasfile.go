package javaopts

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/internal/format/jaas"
)

// JAASFile is the system property that names the JAAS file.
const JAASFile = "java.security.auth.login.config"

const (
	serverSection = "KafkaServer"
	clientSection = "KafkaClient"
	jaasKey       = "sasl.jaas.config"
)

// serverJAAS returns the broker's sections of the JAAS file as keys: KafkaServer as
// sasl.jaas.config, and name.KafkaServer as listener.name.name.sasl.jaas.config. So Kafka's order
// holds: a mechanism's own key, then the listener's section, then KafkaServer.
func (p Properties) serverJAAS() (props []config.Property, err error) {
	file, sections, err := p.readJAAS()
	errs := []error{err}
	for _, s := range sections {
		origin := fmt.Sprintf("%s:%d", file, s.Line)
		listener, isServers := strings.CutSuffix(strings.ToLower(s.Name), strings.ToLower(serverSection))
		key := jaasKey
		if listener != "" {
			key = "listener.name." + strings.TrimSuffix(listener, ".") + "." + jaasKey
		}
		// In the two error cases Kafka silently gives a listener the users of KafkaServer.
		switch {
		case !isServers || listener != "" && !strings.HasSuffix(listener, "."):
		case s.Name != listener+serverSection:
			errs = append(errs, fmt.Errorf("%s: section %q has no effect; name it %q",
				origin, s.Name, listener+serverSection))
		case len(s.Modules) == 0 && listener != "":
			errs = append(errs, fmt.Errorf("%s: section %q has no login module; add one, or "+
				"remove the section to use %s", origin, s.Name, serverSection))
		case len(s.Modules) > 0:
			props = append(props, config.Property{Key: key, Value: jaas.Format(s.Modules...), Origin: origin})
		}
	}
	return props, errors.Join(errs...)
}

// ClientJAAS returns the KafkaClient section of the JAAS file as a value of sasl.jaas.config. It is
// empty if no file is named.
func (p Properties) ClientJAAS() (string, error) {
	file, sections, err := p.readJAAS()
	if err != nil || file == "" {
		return "", err
	}
	for _, s := range sections {
		if s.Name == clientSection {
			return jaas.Format(s.Modules...), nil
		}
	}
	return "", fmt.Errorf("%s is not set, and %s has no %s section", jaasKey, file, clientSection)
}

func (p Properties) readJAAS() (file string, sections []jaas.Section, err error) {
	named, isNamed := p[JAASFile]
	if !isNamed {
		return "", nil, nil
	}
	var text string
	if file, err = p.path(named.Value); err == nil {
		text, err = textfile.Read(file)
	}
	if err != nil {
		return "", nil, fmt.Errorf("%s: -D%s: %w", named.Variable, JAASFile, err)
	}
	lookup := p.lookup
	if p["policy.expandProperties"].Value == "false" {
		lookup = nil
	}
	if sections, err = jaas.ParseFile(text, lookup); err != nil {
		return "", nil, fmt.Errorf("%s: %w", file, err)
	}
	return file, sections, nil
}

// path reads the forms in which Java accepts the file's name: a path or a file: URL, with
// ${properties}, and after a second = that tells Java to read no other file.
func (p Properties) path(value string) (string, error) {
	value = unquote(strings.TrimPrefix(value, "="))
	if strings.Contains(value, "${") {
		value = os.Expand(value, func(name string) string {
			if property, ok := p.lookup(name); ok {
				return property
			}
			return "${" + name + "}"
		})
	}
	switch u, err := url.Parse(value); {
	case value == "":
		return "", errors.New("no file is named")
	case err == nil && u.Scheme == "file":
		return u.Opaque + u.Path, nil
	case strings.Contains(value, "://"):
		return "", errors.New("only a path or a file: URL is supported")
	}
	return value, nil
}
