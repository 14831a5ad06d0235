def commit(leader, followers, min_isr):
    return leader.high_watermark
