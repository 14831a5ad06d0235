def commit(leader, followers, min_isr):
    ends = [leader.end_offset] + [f.end_offset for f in followers if f.in_isr]
    if len(ends) < min_isr:
        return leader.high_watermark
    return min(ends)
