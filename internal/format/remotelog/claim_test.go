package remotelog

import "testing"

func TestClaimIsParsedOnlyIfItIsIntact(t *testing.T) {
	want := Claim{Offset: 1 << 40, Renewal: 7, WaitMs: 90_000, Heartbeats: 3}
	b := want.Marshal()
	if got, ok := ParseClaim(b); !ok || got != want {
		t.Fatalf("%q is %+v, %t", b, got, ok)
	}
	for i := range b {
		_, isShortOK := ParseClaim(b[:i])
		b[i] ^= 1
		if _, ok := ParseClaim(b); ok || isShortOK {
			t.Errorf("a cut or flip at %d is not noticed", i)
		}
		b[i] ^= 1
	}
}

func TestClaimKeyNamesItsProcess(t *testing.T) {
	prefix := ClaimPrefix(LocalLayout(), "c", [16]byte{1})
	want := Claimant{Broker: 12, Incarnation: [16]byte{3, 15: 4}}
	if got, ok := ParseClaimKey(prefix, want.Key(prefix)); !ok || got != want {
		t.Errorf("%+v, %t", got, ok)
	}
	others := []string{prefix, prefix + "12-03", want.Key(prefix) + ".tmp", want.Key("")}
	for _, key := range others {
		if _, ok := ParseClaimKey(prefix, key); ok {
			t.Errorf("%q is a claim", key)
		}
	}
}
