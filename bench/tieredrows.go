package main

import "time"

// tieredRows are the rows of tiered storage. Each has a cluster of its own, with an empty store.
// The For of a row without a paced load only extends its timeout.
func tieredRows() []row {
	catchUp := row{
		Kind: catchUpKind, Size: kib, Fill: 1024 * mib, Segment: 128 * mib, For: time.Minute,
		prepare: prepareCatchUp, warmed: true, rounds: 5,
	}
	fromDirectory, fromS3 := catchUp, catchUp
	fromDirectory.Name, fromDirectory.store = "tiered catch-up read, directory", directoryStore
	fromDirectory.measure, fromDirectory.peers = measureCatchUp, kafkaOnly
	fromDirectory.figures = []figure{throughput, cpuPerGB, consumerCPU}
	fromDirectory.goals = []goal{atLeastOf(kafka, throughput, 2)}
	fromDirectory.limitBy(measureRelay, throughput, cpuPerGB)

	fromS3.Name, fromS3.store, fromS3.measure = "tiered catch-up read, S3", s3Store, measureDownloads
	fromS3.figures = []figure{throughput, cpuPerGB, consumerCPU, storeCPU, plainDownload, ofDownload}
	fromS3.goals = []goal{atLeast(ofDownload, 70)}
	fromS3.limitBy(measureRelay, throughput, cpuPerGB)

	newReplica := row{
		Name: "tiered new replica", store: directoryStore, measure: measureJoins,
		nodes: 3, unreplicated: true, Size: kib, Fill: 2048 * mib, Segment: 16 * mib,
		For: 2 * time.Minute, rounds: 1,
		// The follower's fetch of __remote_log_metadata waits for records. It would delay the first
		// request for the new replica, and the first one after the restore, by 500 ms each.
		settings: []string{"replica.fetch.wait.max.ms=10"},
		figures:  []figure{joinSmall, joinLarge, joinLongTail, joinUntiered, byLog, byTail},
		goals:    []goal{below(byLog, 1.5), atLeast(byTail, 2)},
	}
	rows := []row{fromDirectory, fromS3, uploadRow(directoryStore), uploadRow(s3Store), newReplica}
	for i := range rows {
		rows[i].section, rows[i].last = &tieredSection, true
	}
	return rows
}

func uploadRow(kind storeKind) row {
	r := row{
		Name: "tiered produce latency, " + string(kind), store: kind,
		prepare: prepareUploads, measure: measureUploads,
		Kind: pacedKind, Acks: all, Size: 16 * kib, Rate: 40, Segment: 16 * mib, For: 3 * time.Second,
		rounds:  5,
		figures: []figure{p99, untieredP99, ofUntiered, uploaded},
		goals:   []goal{below(ofUntiered, 1.5).given(atLeast(uploaded, 50))},
	}
	if kind == s3Store { // the server shares the cores, so even plain copies raise the p99 by more
		r.goals = []goal{nearLimit(p99).given(atLeast(uploaded, 50))}
	}
	r.limitBy(measureBesidePlainCopies, p99)
	return r
}

var (
	consumerCPU = figure{"CPU time of the consumer", "s/GB", func(r *result) float64 {
		return r.ConsumerCPU
	}}
	storeCPU = figure{"CPU time of the S3 server", "s/GB", func(r *result) float64 {
		return r.StoreCPU
	}}
	plainDownload = figure{"plain download", "MB/s", func(r *result) float64 {
		return r.DownloadMBPerSecond
	}}
	ofDownload = figure{"share of the download's rate", "%", func(r *result) float64 {
		return 100 * quotient(r.MBPerSecond, r.DownloadMBPerSecond)
	}}

	untieredP99 = figure{"p99 without tiering", "ms", func(r *result) float64 {
		return r.UntieredP99Ms
	}}
	ofUntiered = figure{"p99 with ÷ without", "×", func(r *result) float64 {
		return quotient(r.P99Ms, r.UntieredP99Ms)
	}}
	uploaded = figure{"uploaded during the run", "%", func(r *result) float64 {
		return 100 * r.UploadedShare
	}}

	joinSmall = figure{"512 MiB, 128 MiB local", "s", func(r *result) float64 {
		return r.JoinSeconds.Small
	}}
	joinLarge = figure{"2 GiB, 128 MiB local", "s", func(r *result) float64 {
		return r.JoinSeconds.Large
	}}
	joinLongTail = figure{"2 GiB, 512 MiB local", "s", func(r *result) float64 {
		return r.JoinSeconds.LongTail
	}}
	joinUntiered = figure{"2 GiB without tiering", "s", func(r *result) float64 {
		return r.JoinSeconds.Untiered
	}}
	byLog = figure{"time for 4 × the log", "×", func(r *result) float64 {
		return quotient(r.JoinSeconds.Large, r.JoinSeconds.Small)
	}}
	byTail = figure{"time for 4 × the local tail", "×", func(r *result) float64 {
		return quotient(r.JoinSeconds.LongTail, r.JoinSeconds.Large)
	}}
)

// quotient is 0 if b is.
func quotient(a, b float64) float64 {
	if b == 0 {
		return 0
	}
	return a / b
}
