def truncate(log, leader):
    return log.high_watermark
