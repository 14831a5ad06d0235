//go:build !linux

package tcpnet

import "github.com/lockstep/lockstep/disk"

// sendfile falls back to reading and writing.
func (w *frameWriter) sendfile(r disk.Region) error { return w.copyRegion(r, 0) }

func (w *frameWriter) setCork(bool) {}
