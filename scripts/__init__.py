"""The scripts of `make` and the Vagrantfile. No installed `scripts` can hide this regular package."""
