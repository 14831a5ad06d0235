package schedule

// FormatFault writes the words that follow "fault" on a schedule's line.
func FormatFault(f Fault) string { return formatFields(newAreGiven(f.fields(), "label")) }

// ParseFault reads what FormatFault wrote. It does not check the fault against a cluster. The kind
// is NumKinds if the words name none.
func ParseFault(words []string) (Fault, error) {
	f := Fault{Kind: NumKinds}
	err := parseFields(words, f.fields())
	return f, err
}
