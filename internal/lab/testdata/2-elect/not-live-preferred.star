def elect(replicas):
    return replicas[0].id if replicas[0].alive else None
