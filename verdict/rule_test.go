package verdict

import "testing"

func TestOnlyLockstepdPipelinesRequestsUnlessAFileSaysSo(t *testing.T) {
	const key = "socket.request.pipelining.enable"
	for _, c := range []struct{ line, model, want string }{
		{"", "", "false"},
		{"", "lockstepd", "true"},
		{key + "=true", "", "true"},
		{key + "=false", "lockstepd", "false"},
	} {
		file := File{Name: "server.properties", Text: "num.partitions=1\n" + c.line}
		r, err := Read(&Question{Files: []File{file}, ElectionRule: c.model})
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Setup.Schedule(Power, r.Away, 1).Options.Property(key); got != c.want {
			t.Errorf("%+v: the runs have %q", c, got)
		}
	}
}

func TestTheElectionRuleIsKafkasUnlessAFileOrTheQuestionNamesAnother(t *testing.T) {
	const plain = "num.partitions=1\n"
	const own = plain + "unclean.recovery.rule=most-complete\n"
	for _, c := range []struct{ file, question, want string }{
		{plain, "", "kafka"},
		{plain, "most-complete", "most-complete"},
		{own, "", "most-complete"},
		{own, "kafka", "kafka"},
	} {
		r, err := Read(&Question{Files: []File{{Name: "server.properties", Text: c.file}}, ElectionRule: c.question})
		if err != nil {
			t.Fatal(err)
		}
		played := r.Setup.Schedule(Power, r.Away, 1).Options.Property("unclean.recovery.rule")
		if r.ElectionRule != c.want || played != c.want {
			t.Errorf("%+v: the answer names %s, and the runs use %s", c, r.ElectionRule, played)
		}
	}
	if _, err := Read(&Question{ElectionRule: "longest"}); err == nil {
		t.Error("an unknown rule is accepted")
	}
}
