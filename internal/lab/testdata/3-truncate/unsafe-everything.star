def truncate(log, leader):
    return 0
