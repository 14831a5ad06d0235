def elect(replicas):
    for r in replicas:
        if r.alive and r.in_isr:
            return r.id
    return None
