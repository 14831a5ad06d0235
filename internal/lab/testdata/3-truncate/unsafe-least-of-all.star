def truncate(log, leader):
    return min(log.high_watermark, leader.end_offset)
