def elect(replicas):
    alive = [r.id for r in replicas if r.alive]
    return max(alive) if alive else None
