def elect(replicas):
    alive = [r for r in replicas if r.alive]
    best = [r for r in alive if r.in_isr or r.in_elr] or alive
    return best[0].id if best else None
