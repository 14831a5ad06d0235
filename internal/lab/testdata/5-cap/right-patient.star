def commit(leader, followers, min_isr):
    return min([leader.end_offset] + [f.end_offset for f in followers if f.lag_ms < 3000])

def elect(replicas):
    alive = [r for r in replicas if r.alive]
    best = [r for r in alive if r.in_isr or r.in_elr] or alive
    return best[0].id if best else None
