def truncate(log, leader):
    last = log.epochs[-1]
    if last.epoch > leader.epoch:
        return last.start_offset
    return leader.end_offset
