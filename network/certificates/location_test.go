package certificates

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"
)

func TestContentInPlaceOfALocationIsNotPrinted(t *testing.T) {
	read := func(name string) []byte {
		return must(os.ReadFile("../../internal/format/keystores/testdata/" + name))
	}
	encoded := func(name string) string { return base64.StdEncoding.EncodeToString(read(name)) }
	for _, value := range []string{
		string(read("3des.pem")), encoded("3des.pem"), encoded("aes.p12"), encoded("unicode.jks"),
	} {
		for _, key := range []string{keystoreLocation, truststoreLocation} {
			_, err := ReadClient(map[string]string{key: value})
			if err == nil || !strings.Contains(err.Error(), key) || strings.Contains(err.Error(), value[:60]) {
				t.Errorf("%s=%.10s: %.100v", key, value, err)
			}
		}
	}
}
