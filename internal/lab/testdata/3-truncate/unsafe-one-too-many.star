def truncate(log, leader):
    own = [e.end_offset for e in log.epochs if e.epoch <= leader.epoch]
    return max(min(own[-1], leader.end_offset) - 1, 0) if own else 0
