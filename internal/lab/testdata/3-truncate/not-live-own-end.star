def truncate(log, leader):
    return [e.end_offset for e in log.epochs if e.epoch <= leader.epoch][-1]
