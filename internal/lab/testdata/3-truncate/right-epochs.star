def truncate(log, leader):
    own = [e.end_offset for e in log.epochs if e.epoch <= leader.epoch]
    return min(own[-1], leader.end_offset) if own else 0
