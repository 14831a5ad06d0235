package tier

// slots limits how many jobs of a kind run at the same time. Jobs start in order of arrival.
type slots struct {
	size, used int
	waiting    []func()
}

// acquire starts a job when a slot is free. The job calls release once.
func (s *slots) acquire(job func()) {
	s.waiting = append(s.waiting, job)
	s.startWaiting()
}

func (s *slots) release() {
	s.used--
	s.startWaiting()
}

func (s *slots) resize(size int) {
	s.size = max(size, 1)
	s.startWaiting()
}

func (s *slots) startWaiting() {
	for s.used < s.size && len(s.waiting) > 0 {
		job := s.waiting[0]
		s.waiting[0], s.waiting = nil, s.waiting[1:]
		s.used++
		job()
	}
}
