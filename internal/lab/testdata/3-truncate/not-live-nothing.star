def truncate(log, leader):
    return log.end_offset
