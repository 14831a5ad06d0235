def commit(leader, followers, min_isr):
  e=[f.end_offset for f in followers if f.in_isr]
  return min(e) if e else max([f.end_offset for f in followers])
