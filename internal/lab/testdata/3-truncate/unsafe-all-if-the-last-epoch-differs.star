def truncate(log, leader):
    if log.epochs[-1].epoch == leader.epoch:
        return min(leader.end_offset, log.end_offset)
    return 0
