//go:build !linux

package tcpnet

import "github.com/lockstep/lockstep/disk"

const haveSendfile = false

// sendfile falls back to reading and writing.
func (w *frameWriter) sendfile(r disk.Region) error { return w.readAndWrite(r, 0) }
