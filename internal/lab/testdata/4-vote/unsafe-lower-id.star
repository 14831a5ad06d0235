def vote(candidate, own):
    return candidate.id < own.id
