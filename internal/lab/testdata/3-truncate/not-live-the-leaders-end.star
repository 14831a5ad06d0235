def truncate(log, leader):
    return min(leader.end_offset, log.end_offset)
