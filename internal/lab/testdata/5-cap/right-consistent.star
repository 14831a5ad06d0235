def commit(leader, followers, min_isr):
    return min([leader.end_offset] + [f.end_offset for f in followers if f.in_isr])

def elect(replicas):
    for r in replicas:
        if r.alive and (r.in_isr or r.in_elr):
            return r.id
    return None
