"""Layer 4: run submitted programs as processes. No submitted byte runs outside the sandbox."""
