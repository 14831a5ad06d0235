def commit(leader, followers, min_isr):
    return min([f.end_offset for f in followers])
