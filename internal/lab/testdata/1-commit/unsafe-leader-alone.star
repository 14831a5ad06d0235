def commit(leader, followers, min_isr):
    return leader.end_offset
