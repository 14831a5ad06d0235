package tcpnet

import "testing"

func TestRepliesToKeyUpdatesDoNotPileUp(t *testing.T) {
	s, reply := &sealed{shaken: true}, make([]byte, 27)
	for round := range 2 {
		s.take()
		for range maxUnsentRecords {
			if _, err := s.Write(reply); err != nil {
				t.Fatalf("round %d: %v", round, err)
			}
		}
	}
	if _, err := s.Write(reply); err != errKeyUpdates {
		t.Errorf("%d bytes wait, and the error is %v", len(s.out), err)
	}
}
