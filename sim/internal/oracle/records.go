package oracle

// effect is what a type of record does to the metadata.
type effect int8

const (
	nothing effect = iota
	creates        // or replaces; isRemoval has the exceptions
	removes
	changesBroker
	fencesBroker
	unfencesBroker
	changesPartition
	clearsELR
	beginsTransaction
	endsTransaction
	abortsTransaction
)

const empty = "[]"

var (
	ids, uuids = list(i32), list(uuid)
	endpoints  = list(structure(text, text, i16, i16))
	features   = list(structure(text, i16, i16))

	first    = []int{0}
	firstTwo = []int{0, 1}

	brokerEpoch = []field{plain("id", i32), plain("epoch", i64)}
)

// schemas has the records of the KRaft metadata log, by their API keys.
var schemas = map[uint64]*schema{
	0: {"broker", first, creates, []field{
		plain("id", i32), since(2, "migrating", i8, "0"), plain("incarnation id", uuid),
		plain("epoch", i64), plain("endpoints", endpoints), plain("features", features),
		plain("rack", text), plain("fenced", i8), since(1, "controlled shutdown", i8, "0"),
		tagged(0, "log directories", uuids, empty), tagged(1, "cordoned directories", uuids, null),
	}},
	1: {"broker", first, removes, brokerEpoch},
	7: {"broker", first, fencesBroker, brokerEpoch},
	8: {"broker", first, unfencesBroker, brokerEpoch},
	17: {"broker", first, changesBroker, []field{
		plain("id", i32), plain("epoch", i64),
		tagged(0, "fenced", i8, "0"), tagged(1, "controlled shutdown", i8, "0"),
		tagged(2, "log directories", uuids, empty), tagged(3, "cordoned directories", uuids, null),
	}},

	27: {"controller", first, creates, []field{
		plain("id", i32), plain("incarnation id", uuid), plain("migration ready", i8),
		plain("endpoints", endpoints), plain("features", features),
	}},
	29: {"controller", first, removes, []field{plain("id", i32)}},

	2: {"topic", []int{1}, creates, []field{plain("name", text), plain("topic id", uuid)}},
	9: {"topic", first, removes, []field{plain("topic id", uuid)}},

	3: {"partition", []int{1, 0}, creates, []field{
		plain("index", i32), plain("topic id", uuid), plain("replicas", ids), plain("ISR", ids),
		plain("removing replicas", ids), plain("adding replicas", ids), plain("leader", i32),
		plain("leader epoch", i32), plain("partition epoch", i32),
		since(1, "directories", uuids, empty), tagged(0, "recovery state", i8, "0"),
		tagged(1, "ELR", ids, null), tagged(2, "last known ELR", ids, null),
	}},
	5: {"partition", []int{1, 0}, changesPartition, []field{
		plain("index", i32), plain("topic id", uuid), tagged(0, "ISR", ids, null),
		tagged(1, "leader", i32, "-2"), tagged(2, "replicas", ids, null),
		tagged(3, "removing replicas", ids, null), tagged(4, "adding replicas", ids, null),
		tagged(5, "recovery state", i8, "-1"), tagged(6, "ELR", ids, null),
		tagged(7, "last known ELR", ids, null), tagged(8, "directories", uuids, null),
	}},
	28: {"", nil, clearsELR, []field{plain("topic name", text)}},

	4: {"config", []int{0, 1, 2}, creates, []field{
		plain("resource type", i8), plain("resource", text), plain("name", text),
		plain("value", text),
	}},
	12: {"feature", first, creates, []field{plain("name", text), plain("level", i16)}},
	14: {"quota", firstTwo, creates, []field{
		plain("entity", set(structure(text, text))), plain("key", text),
		plain("bits of the value", i64), plain("remove", i8),
	}},
	15: {"producer id block", nil, creates, []field{
		plain("broker", i32), plain("broker epoch", i64), plain("next producer id", i64),
	}},

	18: {"ACL", first, creates, []field{
		plain("id", uuid), plain("resource type", i8), plain("resource", text),
		plain("pattern type", i8), plain("principal", text), plain("host", text),
		plain("operation", i8), plain("permission", i8),
	}},
	19: {"ACL", first, removes, []field{plain("id", uuid)}},

	11: {"SCRAM credential", firstTwo, creates, []field{
		plain("user", text), plain("mechanism", i8), plain("salt", text),
		plain("stored key", text), plain("server key", text), plain("iterations", i32),
	}},
	22: {"SCRAM credential", firstTwo, removes, []field{plain("user", text), plain("mechanism", i8)}},

	10: {"delegation token", []int{6}, creates, []field{
		plain("owner", text), plain("requester", text), plain("renewers", list(text)),
		plain("issue time", i64), plain("maximum time", i64), plain("expiry time", i64),
		plain("id", text),
	}},
	26: {"delegation token", first, removes, []field{plain("id", text)}},

	20: {effect: nothing},
	23: {effect: beginsTransaction},
	24: {effect: endsTransaction},
	25: {effect: abortsTransaction},
}
