def vote(candidate, own):
    return candidate.last_epoch >= own.last_epoch and candidate.end_offset >= own.end_offset
