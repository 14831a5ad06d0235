package nodeconfig

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
)

// Providers returns the readers of ${env:..}, ${file:..} and ${directory:..} on this machine.
func Providers() config.Readers {
	return config.Readers{
		Env: os.LookupEnv,
		File: func(path string) ([]config.Property, error) {
			text, err := textfile.Read(path)
			if err != nil {
				return nil, err
			}
			props, err := config.ParseProperties(filepath.Base(path), text)
			if err != nil {
				return nil, errors.New("it is no file of properties") // the error would repeat a line, which may be a secret
			}
			return props, nil
		},
		Directory: func(path, name string) (string, error) { return textfile.Read(filepath.Join(path, name)) },
	}
}
