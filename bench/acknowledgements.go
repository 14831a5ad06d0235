package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/olekukonko/tablewriter"
)

// acknowledgements says how to measure how long a server takes to acknowledge, at a steady rate.
type acknowledgements struct {
	on         bool
	length     time.Duration
	rate       float64 // MB/s
	partitions int
	topic      map[string]string
}

// acknowledged is one measurement.
type acknowledged struct {
	Server string
	pacedResult
}

// acknowledgementsReport is what goes to the JSON file. Medians are over the measurements of a server, figure by figure;
// BesideKafka is how many times Kafka's median lockstepd's is.
type acknowledgementsReport struct {
	Go          string
	CPUs        int
	Time        time.Time
	MBPerSecond float64
	Partitions  int
	TopicConfig map[string]string
	Medians     map[string]figures
	BesideKafka *figures `json:",omitempty"`
	Results     []acknowledged
}

// figures are in milliseconds, or ratios.
type figures struct{ Median, P99, P999, Worst float64 }

// measureAcknowledgements has the servers take turns, each time on a fresh directory.
func measureAcknowledgements(ctx context.Context, o *options, dir string) error {
	servers, err := o.brokers(dir)
	if err != nil {
		return err
	}
	a := &o.acknowledgements
	r := acknowledgementsReport{Go: runtime.Version(), CPUs: runtime.NumCPU(), Time: time.Now(), MBPerSecond: a.rate, Partitions: a.partitions, TopicConfig: a.topic}
	for round := range o.repeat {
		for _, s := range servers {
			fmt.Fprintf(os.Stderr, "acknowledgements, %s, %d of %d\n", s.name, round+1, o.repeat)
			err := within(ctx, a.length+o.timeout, func(ctx context.Context) error {
				m, err := a.measure(ctx, s, dir)
				r.Results = append(r.Results, m)
				return err
			})
			if err != nil {
				return fmt.Errorf("acknowledgements of %s: %w", s.name, err)
			}
		}
	}
	r.compare()
	r.print(os.Stdout)
	return write(o.out, &r)
}

func (a *acknowledgements) measure(ctx context.Context, s server, dir string) (acknowledged, error) {
	m := acknowledged{Server: s.name}
	p, err := s.start(ctx, dir, 1)
	if err != nil {
		return m, err
	}
	defer p.stop()
	j := job{Row: row{Kind: "paced", Acks: 1, Size: 64 << 10}, Addr: p.addr, Rate: a.rate, Seconds: a.length.Seconds(), Partitions: a.partitions, Topic: a.topic}
	err = runJob(ctx, j, &m.pacedResult)
	return m, err
}

// compare fills in the medians and their ratio.
func (r *acknowledgementsReport) compare() {
	r.Medians = map[string]figures{}
	for _, m := range r.Results {
		r.Medians[m.Server] = figures{
			r.median(m.Server, func(p *pacedResult) float64 { return p.MedianMs }),
			r.median(m.Server, func(p *pacedResult) float64 { return p.P99Ms }),
			r.median(m.Server, func(p *pacedResult) float64 { return p.P999Ms }),
			r.median(m.Server, func(p *pacedResult) float64 { return p.WorstMs }),
		}
	}
	if k, ok := r.Medians["kafka"]; ok {
		l := r.Medians["lockstepd"]
		r.BesideKafka = &figures{l.Median / k.Median, l.P99 / k.P99, l.P999 / k.P999, l.Worst / k.Worst}
	}
}

func (r *acknowledgementsReport) median(server string, of func(*pacedResult) float64) float64 {
	var all []float64
	for i := range r.Results {
		if r.Results[i].Server == server {
			all = append(all, of(&r.Results[i].pacedResult))
		}
	}
	slices.Sort(all)
	return all[len(all)/2]
}

func (r *acknowledgementsReport) print(w io.Writer) {
	table := tablewriter.NewWriter(w)
	table.Header("server", "MB/s", "median ms", "99 %", "99.9 %", "worst", "over 50 ms", "worst of each 10 s")
	for _, m := range r.Results {
		table.Append(m.Server, fmt.Sprintf("%.0f", float64(m.Bytes)/1e6/m.Seconds), short(m.MedianMs), short(m.P99Ms), short(m.P999Ms), short(m.WorstMs),
			fmt.Sprint(m.Over50Ms), rowOf(m.WorstMsByTenSeconds))
	}
	table.Render()
	for _, s := range []string{"lockstepd", "before", "kafka"} {
		if f, ok := r.Medians[s]; ok {
			fmt.Fprintf(w, "%s: median %s ms, 99.9 %% %s ms, worst %s ms (medians of its measurements)\n", s, short(f.Median), short(f.P999), short(f.Worst))
		}
	}
	if f := r.BesideKafka; f != nil {
		fmt.Fprintf(w, "lockstepd compared with kafka: median %.2f, 99.9 %% %.2f, worst %.2f times as long\n", f.Median, f.P999, f.Worst)
	}
}

func short(ms float64) string { return fmt.Sprintf("%.*f", cmp.Compare(10, ms)+1, ms) }

func rowOf(all []float64) (s string) {
	for _, ms := range all {
		s += fmt.Sprintf("%.0f ", ms)
	}
	return s
}
