def elect(replicas):
    isr = [r.id for r in replicas if r.alive and r.in_isr]
    elr = [r.id for r in replicas if r.alive and r.in_elr]
    return max(isr or elr) if isr or elr else None
