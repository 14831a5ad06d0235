def elect(replicas):
    for r in replicas:
        if r.in_isr or r.in_elr:
            return r.id
    return None
