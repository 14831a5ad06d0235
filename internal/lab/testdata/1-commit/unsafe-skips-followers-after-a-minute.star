def commit(leader, followers, min_isr):
    ends = [f.end_offset for f in followers if f.in_isr and f.lag_ms < 60000]
    return min(ends) if ends else 0
