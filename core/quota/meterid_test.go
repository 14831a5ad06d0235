package quota

import (
	"bytes"
	"testing"
)

func TestLongClientIDsGetShortDistinctMeters(t *testing.T) {
	long := bytes.Repeat([]byte("x"), 32_000)
	a, b := meterID(append(bytes.Clone(long), 'a')), meterID(append(bytes.Clone(long), 'b'))
	if len(a) > maxMeterID+8 || bytes.Equal(a, b) {
		t.Errorf("meters %q and %q", a, b)
	}
}
