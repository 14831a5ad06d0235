def commit(leader, followers, min_isr):
    return max([0] + [f.end_offset for f in followers if f.in_isr])
