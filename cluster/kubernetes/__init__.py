"""Support for the Helm chart: node identities in Secrets, the files of a pod, and the scaling of peers."""
