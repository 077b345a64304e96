"""All that teaching adds to the cluster. `cluster.extensions.load_plugins` imports these modules by name."""
