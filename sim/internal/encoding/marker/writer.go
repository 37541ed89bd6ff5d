package marker

// WriterKey is the key of a scenario that sim import, read, or explain has written for the user to
// edit. Such a file is checked like a handwritten one, although it has a simulation version. Unlike
// a marker line, the key survives the removal of comments. It is part of the file format.
const WriterKey = "written_by"

// These lines set [WriterKey].
const (
	WrittenByImport  = WriterKey + " = \"import\"\n"
	WrittenByExplain = WriterKey + " = \"explain\"\n"
	WrittenByRead    = WriterKey + " = \"read\"\n"
)
