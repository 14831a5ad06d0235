package schedule

// The sizes of a FailingDisk: what fails.
const (
	FailedWrites int64 = iota
	FailedSyncs
	FailedWrite
	FailedSync
	ForgottenSync // as of fsyncgate
	FailedAside   // and the next six: one write of a file of asideFiles, by its place
)

// AsideFiles are the kinds of files beside the records, by a part of their names. Some are written a thousand times as often as others, so
// that what fails next of all of them is hardly ever one of those.
var AsideFiles = []string{".index", ".timeindex", txnIndexFile: ".txnindex", ProducersFile: ".snapshot", "-checkpoint", ".checkpoint", "quorum-state"}

// FailedAsideSync and more are the sizes that fail one fsync of a file of AsideFiles.
const FailedAsideSync = FailedAside + 7

const txnIndexFile, ProducersFile = 2, 3

// allFiles are the places of all asideFiles.
func allFiles() (places []int64) {
	for i := range AsideFiles {
		places = append(places, int64(i))
	}
	return places
}
