def truncate(log, leader):
    return min(leader.end_offset + 1, log.end_offset)
