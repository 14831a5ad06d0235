def vote(candidate, own):
    return (candidate.last_epoch, candidate.end_offset) > (own.last_epoch, own.end_offset)
