def vote(candidate, own):
    return False
