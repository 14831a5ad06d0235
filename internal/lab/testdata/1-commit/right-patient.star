def commit(leader, followers, min_isr):
    # Also waits for a follower that is nearly in sync, and needs no ISR if all have the record.
    isr = 1 + sum([f.in_isr for f in followers])
    for offset in range(leader.end_offset, leader.high_watermark, -1):
        lacking = [f for f in followers if f.end_offset < offset]
        needed = [f for f in lacking if f.in_isr or f.lag_ms < 300 or isr < min_isr]
        if not needed:
            return offset
    return 0
