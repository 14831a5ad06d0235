def vote(candidate, own):
    return candidate.last_epoch >= own.last_epoch
