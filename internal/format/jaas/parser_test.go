package jaas

import (
	"strings"
	"testing"
)

func TestCommentDoesNotCutAnUnquotedValue(t *testing.T) {
	for value, want := range map[string]string{
		`ab//s3cret`: "", `ab // note`: "ab", `ab// note`: "ab", `"ab"//note`: "ab", `"ab//cd"`: "ab//cd",
	} {
		modules, err := Parse("M required user_a=" + value + "\n;")
		if want == "" {
			if err == nil || !strings.Contains(err.Error(), "quote the value") {
				t.Errorf("%s: %v", value, err)
			}
		} else if err != nil || modules[0].Options["user_a"] != want {
			t.Errorf("%s: %v, %v", value, modules, err)
		}
	}
}
