package osdisk

// call is an operation that has begun, and whose done has not run.
type call struct {
	number       uint64 // 0: it is in no list
	verb, name   string
	older, newer *call
}

// calls lists them by age. It belongs to the loop.
type calls struct {
	begun          uint64
	oldest, newest *call
}

var verbs = [...]string{opRead: "read", opWrite: "write", opSync: "fsync", opTruncate: "truncation"}

func (l *calls) add(c *call, verb, name string) {
	l.begun++
	*c = call{number: l.begun, verb: verb, name: name, older: l.newest}
	if l.newest == nil {
		l.oldest = c
	} else {
		l.newest.newer = c
	}
	l.newest = c
}

func (l *calls) remove(c *call) {
	if c.number == 0 {
		return
	}
	if c.older == nil {
		l.oldest = c.newer
	} else {
		c.older.newer = c.newer
	}
	if c.newer == nil {
		l.newest = c.older
	} else {
		c.newer.older = c.older
	}
	*c = call{}
}

// OldestCall implements disk.Watched.
func (d *Disk) OldestCall() (number uint64, verb, name string) {
	if c := d.calls.oldest; c != nil {
		return c.number, c.verb, c.name
	}
	return 0, "", ""
}
