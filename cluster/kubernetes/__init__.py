"""Support for the Helm chart: node identities in Secrets, and the files of a pod."""
