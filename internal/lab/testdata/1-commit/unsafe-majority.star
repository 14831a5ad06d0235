def commit(leader, followers, min_isr):
    return sorted([leader.end_offset] + [f.end_offset for f in followers])[1]
