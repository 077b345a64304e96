"""The commands of teachers and students."""
