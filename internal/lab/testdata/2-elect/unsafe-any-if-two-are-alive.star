def elect(replicas):
    for r in replicas:
        if r.alive and (r.in_isr or r.in_elr):
            return r.id
    alive = [r for r in replicas if r.alive]
    if len(alive) >= 2:
        return alive[-1].id
    return None
