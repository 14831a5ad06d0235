def commit(leader, followers, min_isr):
    return min([leader.end_offset] + [f.end_offset for f in followers if f.in_isr])
