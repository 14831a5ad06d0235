package s3store

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// This test only lists the sources. It retrieves nothing, so it contacts no metadata service.
func TestEnvironmentSelectsTheRole(t *testing.T) {
	for variable, last := range map[string]string{
		"":                                       "instance role",
		"AWS_WEB_IDENTITY_TOKEN_FILE":            "web identity",
		"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "container role",
		"AWS_CONTAINER_CREDENTIALS_FULL_URI":     "container role",
		"AWS_EC2_METADATA_DISABLED":              "shared credentials file",
	} {
		getenv := func(name string) string { return map[string]string{variable: "true"}[name] }
		sources := defaultSources(getenv, "")
		if got := sources[len(sources)-1].name; sources[0].name != "environment" || got != last {
			t.Errorf("with %q the sources are from %s to %s", variable, sources[0].name, got)
		}
	}
}

func TestChainTakesTheFirstCredentialsOrSaysWhyItHasNone(t *testing.T) {
	file := filepath.Join(t.TempDir(), "credentials")
	c := &chain{sources: []source{
		{"empty", &credentials.Static{}},
		{"file", &credentials.FileAWSCredentials{Filename: file, Profile: "default"}},
	}}
	retrieve := func(content string) (credentials.Value, error) {
		if err := os.WriteFile(file, []byte("[default]\n"+content), 0o600); err != nil {
			t.Fatal(err)
		}
		return c.Retrieve()
	}
	_, err := retrieve("aws_secret_access_key hunter2\n")
	if !errors.Is(err, errNoCredentials) || !c.IsExpired() ||
		!strings.HasSuffix(err.Error(), "(empty: none; file: no usable profile)") {
		t.Errorf("with a malformed file: %v", err)
	}
	value, err := retrieve("aws_access_key_id=id\naws_secret_access_key=hunter2\n")
	if err != nil || value.AccessKeyID != "id" {
		t.Errorf("got key id %q, %v", value.AccessKeyID, err)
	}
}
