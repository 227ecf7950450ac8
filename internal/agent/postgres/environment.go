package postgres

// serverEnvironment is the environment of a program that runs in place of the server, such as
// archive_command. Of two values for a name, the last one counts.
func (db database) serverEnvironment() []string {
	return append(db.environment(), db.config.Environment...)
}
