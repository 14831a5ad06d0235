# A class has each follower's membership, and the order of the three log ends. "late" is a member of
# the ISR that has lagged for a second, so the leader wants to remove it.
def class_of(leader, followers, min_isr):
    if leader.high_watermark == leader.end_offset:
        return "idle"
    kind = lambda f: "out" if not f.in_isr else "late" if f.lag_ms >= 1000 else "isr"
    kinds = " ".join([kind(f) for f in followers])
    if "late" in kinds:
        return kinds
    x, y = [f.end_offset for f in followers]
    order = "x=y" if x == y else "x<y" if x < y else "y<x"
    return kinds + " " + order + ("=end" if max(x, y) == leader.end_offset else "<end")
