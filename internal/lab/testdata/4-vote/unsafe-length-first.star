def vote(candidate, own):
    return (candidate.end_offset, candidate.last_epoch) >= (own.end_offset, own.last_epoch)
