package container

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
)

const secretsDir = "/etc/kafka/secrets"

// secretFile is a variable of apache/kafka that names a file in secretsDir.
type secretFile struct {
	variable, key string
	isPassword    bool // the key gets the file's content, and not its path
}

var secretFiles = []secretFile{
	{"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location", false},
	{"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location", false},
	{"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password", true},
	{"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password", true},
	{"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password", true},
}

func (l *loader) readSecretFiles() {
	usesTLS := len(l.listenersWith(config.SecurityProtocol.TLS)) > 0
	for _, s := range secretFiles {
		name := l.Variables[s.variable]
		if name == "" {
			continue
		}
		file := l.path(secretsDir, name)
		if !s.isPassword {
			l.set(s.key, file, s.variable)
			continue
		}
		// People put the password itself into the variable, so no message has the file's name.
		switch text, err := textfile.Read(file); {
		case err == nil:
			l.set(s.key, strings.TrimSpace(text), s.variable)
		case usesTLS:
			l.failf("%s must name a file in %s that holds the password: %v", s.variable, secretsDir, cause(err))
		default:
			l.warnf("%s has no effect: no listener uses TLS", s.variable)
		}
	}
}

// cause is an error of the file system without its path.
func cause(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Err
	}
	return err
}
