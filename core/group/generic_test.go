package group

// staticcheck does not see that a type implements a generic interface. Without this list it would
// report these methods as unused, and with them everything that they call.
var _ = []any{
	(*consumerSteps).mayBeBehind, (*consumerSteps).maybeBump, (*consumerSteps).assign,
	(*consumerSteps).reconcile,
	(*shareGroup).checkIndex, (*shareGroup).checkExclusive, (*shareGroup).index,
	(*shareGroup).onDropped, (*shareGroup).maxSize, (*shareGroup).removal,
	(*shareGroup).memberRecord, (*shareGroup).targetRecord, (*shareGroup).currentRecord,
	(*shareGroup).readEpoch, (*shareGroup).readMember, (*shareGroup).readCurrent,
	(*shareGroup).readTarget, (*shareGroup).replayOwn,
	(*consumerBeat).update, (*classicJoin).update,
	(*consumerGroup).checkIndex, (*consumerGroup).maxSize, (*consumerGroup).index,
	(*consumerGroup).removal, (*consumerGroup).readEpoch, (*consumerGroup).replayOwn,
	(*consumerGroup).readTarget, (*consumerGroup).readCurrent, (*consumerGroup).readMember,
	(*streamsGroup).checkIndex, (*streamsGroup).checkExclusive, (*streamsGroup).index,
	(*streamsGroup).onDropped, (*streamsGroup).timing, (*streamsGroup).maxSize,
	(*streamsGroup).isStable, (*streamsGroup).removal, (*streamsGroup).readEpoch,
	(*streamsGroup).replayOwn, (*streamsGroup).memberRecord, (*streamsGroup).readMember,
	(*streamsGroup).targetRecord, (*streamsGroup).readTarget, (*streamsGroup).currentRecord,
	(*streamsGroup).readCurrent,
	(*shareBeat).assign, (*shareBeat).mayBeBehind, (*shareBeat).update, (*shareBeat).maybeBump,
	(*shareBeat).reconcile,
	shareMetadata.equal,
	(*streamsBeat).mayBeBehind, (*streamsBeat).update, (*streamsBeat).maybeBump,
	(*streamsBeat).assign, (*streamsBeat).reconcile,
	(*streamsMetadata).update,
}
