def elect(replicas):
    alive = [r.id for r in replicas if r.alive]
    return alive[0] if len(alive) >= 2 else None
