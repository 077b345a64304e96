"""Interactive programs on a worker: their input, their reports, and waiting without a slot."""
