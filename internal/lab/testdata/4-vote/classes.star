# A class compares the candidate's last epoch, end offset and id with the voter's.
def class_of(candidate, own):
    sign = lambda a, b: "<" if a < b else "=" if a == b else ">"
    return "epoch%s end%s id%s" % (sign(candidate.last_epoch, own.last_epoch),
        sign(candidate.end_offset, own.end_offset), sign(candidate.id, own.id))
