package kafkatools

import (
	"reflect"
	"strings"
	"testing"
)

func TestSettingsMayHaveCommasInBrackets(t *testing.T) {
	got, err := parseSettings("a=1,b=[2,3],c=")
	if want := []setting{{"a", "1"}, {"b", "2,3"}, {"c", ""}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	for _, text := range []string{"secret", "a=[secret"} {
		if _, err := parseSettings(text); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
