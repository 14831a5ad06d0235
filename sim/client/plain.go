package client

// NewPlain adds a client that only sends the requests that its caller gives it.
func (a *Clients) NewPlain(name string, node int32) *Client {
	c := newClient(a, name, node)
	c.asking = true // it never requests metadata by itself
	return c
}
