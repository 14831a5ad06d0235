def vote(candidate, own):
    return candidate.last_epoch > own.last_epoch or candidate.end_offset >= own.end_offset
