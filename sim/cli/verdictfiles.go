package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/lockstep/lockstep/sim/cli/internal/composefile"
	"github.com/lockstep/lockstep/verdict"
)

// addVerdictFiles reads the files into the question, and returns notes on what it has not used.
func addVerdictFiles(q *verdict.Question, files []string) (notes []string, err error) {
	yaml := composefile.Reader{Getenv: os.LookupEnv}
	var yamlFiles []string
	for _, name := range files {
		text, err := textfile.Read(name)
		if err != nil {
			return nil, err
		}
		if !composefile.IsYAML(name, text) {
			q.Files = append(q.Files, verdict.File{Name: filepath.Base(name), Text: text})
			continue
		}
		yamlFiles = append(yamlFiles, name)
		if err := yaml.Read(name, text); err != nil {
			return nil, err
		}
	}
	q.Sources = yaml.Sources()
	if len(yamlFiles) > 0 && len(q.Sources) == 0 {
		problem := fmt.Sprintf("%s has no settings of a broker, such as KAFKA_NODE_ID or KAFKA_LISTENERS",
			strings.Join(yamlFiles, ", "))
		return nil, errors.New(strings.Join(append([]string{problem}, yaml.Notes...), "\n"))
	}
	return yaml.Notes, nil
}
