def elect(replicas):
    for r in replicas:
        if r.alive and not r.in_elr:
            return r.id
    return None
