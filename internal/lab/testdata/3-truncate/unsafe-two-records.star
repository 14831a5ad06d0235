def truncate(log, leader):
    return max(0, log.end_offset - 2)
