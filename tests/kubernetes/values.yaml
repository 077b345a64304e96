---
# The chart's defaults, made to fit one small node.
image: {repository: localhost/javacluster, tag: latest, pullPolicy: Never}
settings:
  java: {compiler_warmup_rounds: 1}
  work: {slots: 1}
sandbox: {seccompProfile: javacluster.json}
peers:
  resources: &small
    requests: {cpu: 100m, memory: 512Mi}
workers: {resources: *small}
gateway: {resources: *small}
