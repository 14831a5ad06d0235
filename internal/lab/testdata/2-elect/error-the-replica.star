def elect(replicas):
    return [r for r in replicas if r.alive and r.in_isr][0]
