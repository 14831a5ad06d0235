def elect(replicas):
    best = [r for r in replicas if r.in_isr and r.alive] or [r for r in replicas if r.in_elr]
    return best[-1].id if best and best[-1].alive else None
