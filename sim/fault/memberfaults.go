package fault

// killMember crashes the member of a consumer group that a fault targets, if there is one. A new
// process joins the group when the fault ends.
func (c *Chaos) killMember(s *Strike) {
	if !c.claim(s, "process "+s.target) {
		return
	}
	if restart := c.clients.KillMember(s.target); restart != nil {
		s.did, s.undo = happened, restart
	}
}
