def commit(leader, followers, min_isr):
    ends = [f.end_offset for f in followers if f.in_isr]
    return min(ends) if len(ends) >= min_isr else 0
