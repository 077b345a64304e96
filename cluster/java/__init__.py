"""Run submitted programs as processes. No submitted byte runs outside the sandbox."""
