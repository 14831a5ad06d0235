def truncate(log, leader):
    return log.epochs[-1].start_offset
