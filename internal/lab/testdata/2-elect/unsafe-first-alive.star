def elect(replicas):
    alive = [r.id for r in replicas if r.alive]
    return alive[0] if alive else None
