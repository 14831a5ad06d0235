def vote(c, o):
  return (c.last_epoch,c.end_offset+1)>=(o.last_epoch,o.end_offset)
