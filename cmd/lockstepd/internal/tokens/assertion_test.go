package tokens

import (
	"strings"
	"testing"
	"time"
)

func TestKeyInPlaceOfItsFileIsNotPrinted(t *testing.T) {
	_, err := assertion(settings{assertionKey: "-----BEGIN PRIVATE KEY----- s3cret"}, time.Time{})
	if err == nil || !strings.Contains(err.Error(), assertionKey) || strings.Contains(err.Error(), "s3cret") {
		t.Error(err)
	}
}
