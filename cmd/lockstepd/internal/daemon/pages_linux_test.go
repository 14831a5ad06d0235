package daemon

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

// memoryKiB is a field of a process' status.
func memoryKiB(t *testing.T, process, field string) int {
	t.Helper()
	status, err := os.ReadFile("/proc/" + process + "/status")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), field+":")
	kib, err := strconv.Atoi(strings.Fields(rest)[0])
	if err != nil {
		t.Fatal(err)
	}
	return kib
}

func TestPagesThatOnlyAStartNeedsAreForgotten(t *testing.T) {
	before := memoryKiB(t, "self", "RssFile")
	forgetPages()
	if after := memoryKiB(t, "self", "RssFile"); after > before*3/4 {
		t.Errorf("%d KiB of files are resident, %d before", after, before)
	}
}

func TestOnlyUnchangedPagesOfTheProgramAreForgotten(t *testing.T) {
	const smaps = `00400000-00c48000 r-xp 00000000 fe:00 1 /usr/bin/lockstepd
Size:               8480 kB
Anonymous:             0 kB
00c48000-01549000 r--p 00848000 fe:00 1 /usr/bin/lockstepd
Anonymous:             4 kB
01549000-015e7000 rw-p 01149000 fe:00 1 /usr/bin/lockstepd
Anonymous:             0 kB
015e7000-03631000 r--p 00000000 00:00 0
Anonymous:             0 kB
7fb17f78c000-7fb17f8e2000 r-xp 00026000 fe:00 2 /usr/lib/libc.so.6
Anonymous:             0 kB
`
	found := unchangedMappings([]byte(smaps), "/usr/bin/lockstepd")
	if len(found) != 1 || found[0].at != 0x400000 || found[0].size != 0x848000 {
		t.Errorf("%+v", found)
	}
}
