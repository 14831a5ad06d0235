package judge

// Family is a group of checkers with one subject, as the manual lists them.
type Family struct {
	Name     string
	Checkers []ID
}

// Families returns each checker once.
func Families() []Family {
	return []Family{
		{"Replication", []ID{I1, I2, I3, I4, I5, I6, I17, I21, I50}},
		{"Storage", []ID{I11, I13, I14, I25, I35, I47}},
		{"Quorum and controller", []ID{I10, I15, I22, I27, I45}},
		{"Producers and transactions", []ID{I7, I8, I9, I26, I44, I48, ExactlyOnce}},
		{"Groups and coordinators", []ID{I12, I28, I30, I31}},
		{"Share groups", []ID{I18, I20, I29}},
		{"Tiered storage", []ID{I39, I40, I41, I42, I43, I49}},
		{"Responses to clients", []ID{H1, H3, I24, I32, I33, I34, I51, Client}},
		{"Security and administration", []ID{I16, I19, I23, I36, I37, I38}},
		{"Liveness and availability",
			[]ID{I46, LV, A1, A2, A3, A4, A5, A6, A7, A8, A9, A10, A11, A12, A13, A14, A15, A16, A17,
				A18}},
	}
}
