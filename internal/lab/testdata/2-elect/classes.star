# A class has all that the rule can see: each replica's list, in capitals if the replica is alive.
def class_of(replicas):
    lists = ["isr" if r.in_isr else "elr" if r.in_elr else "out" for r in replicas]
    return " ".join([name.upper() if r.alive else name for name, r in zip(lists, replicas)])
