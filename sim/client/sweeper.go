package client

// sweeper is the client that sends every API in every version; nil in a run without it.
type sweeper struct{}

func newSweeper(*Clients) *sweeper { return nil }

func (s *sweeper) start() {}

func (s *sweeper) stop() {}

func (s *sweeper) unsettled() string { return "" }
