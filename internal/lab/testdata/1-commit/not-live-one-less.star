def commit(leader, followers, min_isr):
    ends = [f.end_offset for f in followers if f.in_isr]
    return max(min(ends) - 1, 0) if ends else 0
