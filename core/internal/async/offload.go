package async

// OffloadSlow is Offload for work that decompresses a client's batch. Such work may take seconds or
// wait for a decoder, so a loop with few workers keeps it apart from checksums and authentication.
func OffloadSlow(loop interface{ Offload(work, done func()) }, work, done func()) {
	offload := loop.Offload
	if l, ok := loop.(interface{ OffloadSlow(work, done func()) }); ok {
		offload = l.OffloadSlow
	}
	offload(work, done)
}
