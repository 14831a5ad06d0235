package serve

import "testing"

func TestPortOpensAgainWhileAChildHasItsDescriptor(t *testing.T) {
	door, err := newPort(0)
	if err != nil {
		t.Fatal(err)
	}
	defer door.Close()
	for range 2 {
		l, err := door.Open()
		if err != nil {
			t.Fatal(err)
		}
		inherited, err := l.(portListener).File()
		if err != nil {
			t.Fatal(err)
		}
		defer inherited.Close()
		l.Close()
	}
}
