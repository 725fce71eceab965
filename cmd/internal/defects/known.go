package main

// knownCells has the cells in which a defect passes although its hazard is claimed, each with the
// reason. The list may only shrink: the table fails if such a cell is red or named.
var knownCells = map[string]string{}
