def commit(leader, followers, min_isr):
    return (leader.end_offset + followers[0].end_offset + followers[1].end_offset) // 3
