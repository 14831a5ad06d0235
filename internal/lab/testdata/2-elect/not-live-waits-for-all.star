def elect(replicas):
    if not all([r.alive for r in replicas]):
        return None
    return [r.id for r in replicas if r.in_isr or r.in_elr][0]
