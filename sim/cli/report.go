package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/lockstep/lockstep/page/recording"
	reports "github.com/lockstep/lockstep/page/report"
)

// report writes a run as one HTML file. Its exit code is the run's, as replay's.
func (p *program) report(args []string) int {
	var from source
	var page string
	f := p.flags("report", "report --seed N | FILE [--out run.html]")
	p.sourceFlags(f, &from)
	file := f.String("out", "report.html", "write the report to this file")
	p.pageFlag(f, &page)
	asJSON := f.Bool("json", false, "print the outcome as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	s, repro, err := p.load(f, from)
	if err == nil {
		err = checkWritable(*file)
	}
	if err != nil {
		return p.failed(err)
	}
	r, result, err := recording.Report(s, p.interrupted)
	if err == nil {
		err = writeReport(*file, r, cmp.Or(result.Link(page), page))
	}
	if err != nil {
		return p.failed(err)
	}
	end := reported{*newOutcome(result, repro, page), *file}
	if *asJSON {
		p.printJSON(end)
	} else {
		printVerdict(p.out, result)
		fmt.Fprintf(p.out, "%s shows it\n%s\n", *file, repro)
	}
	return result.Verdict().ExitCode()
}

// reported is report's answer in JSON.
type reported struct {
	outcome
	File string `json:"file"`
}

func writeReport(name string, r *recording.Run, link string) error {
	out, err := os.Create(name)
	if err != nil {
		return err
	}
	err = reports.Write(out, r, link)
	return errors.Join(err, out.Close())
}
