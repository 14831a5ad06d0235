def vote(candidate, own):
    return candidate.end_offset >= own.end_offset
