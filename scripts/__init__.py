"""What `make` and the Vagrantfile run. As a regular package, it can't be hidden by an installed `scripts`."""
