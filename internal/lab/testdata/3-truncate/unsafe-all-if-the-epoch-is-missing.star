def truncate(log, leader):
    for e in log.epochs:
        if e.epoch == leader.epoch:
            return min(e.end_offset, leader.end_offset)
    return 0
