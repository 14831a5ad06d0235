def elect(replicas):
    # Waits for a second broker, which a commit needs anyway.
    alive = [r for r in replicas if r.alive]
    best = [r.id for r in alive if r.in_isr or r.in_elr]
    return best[0] if best and len(alive) >= 2 else None
