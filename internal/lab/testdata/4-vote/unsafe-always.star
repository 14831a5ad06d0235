def vote(candidate, own):
    return True
