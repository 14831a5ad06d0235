def commit(leader, followers, min_isr):
    offset = 0
    while offset <= leader.end_offset:
        offset = min(offset + 1, leader.end_offset)
    return offset
