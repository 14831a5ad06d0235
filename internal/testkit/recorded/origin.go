package recorded

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

// Origin says what was measured, and where.
type Origin struct {
	Build    string
	Hardware string
}

// Here is the origin of a measurement that starts now, of the sources in the working directory.
func Here() Origin { return Origin{cmp.Or(Build(), "unknown"), Hardware()} }

func (o Origin) String() string { return "build " + o.Build + ", on " + o.Hardware }

// Build names the checked-out commit, with "-dirty" if Go files differ from it. It is empty outside
// a git repository.
func Build() string {
	out, _ := exec.Command("git", "rev-parse", "--short=8", "HEAD").Output()
	commit := strings.TrimSpace(string(out))
	if commit != "" && exec.Command("git", "diff", "--quiet", "HEAD", "--", ":/*.go").Run() != nil {
		return commit + "-dirty"
	}
	return commit
}

// Hardware describes this machine. Only Linux reports the processor and the memory.
func Hardware() string {
	model := cmp.Or(find("/proc/cpuinfo", `model name\s*: (.*)`), runtime.GOOS+"/"+runtime.GOARCH)
	text := fmt.Sprintf("%d cores (%s)", runtime.NumCPU(), model)
	if kib, err := strconv.ParseFloat(find("/proc/meminfo", `MemTotal:\s*(\d+)`), 64); err == nil {
		text += fmt.Sprintf(" and %.0f GiB of memory", kib/(1<<20))
	}
	return text
}

// find returns the pattern's group in a file, or "".
func find(file, pattern string) string {
	text, _ := os.ReadFile(file)
	if m := regexp.MustCompile(pattern).FindSubmatch(text); m != nil {
		return strings.TrimSpace(string(m[1]))
	}
	return ""
}
