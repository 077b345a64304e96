---
site_name: javacluster
site_description: Compiles and runs Java on a cluster that survives the loss of hosts
docs_dir: docs
site_dir: build/site
strict: true
use_directory_urls: false  # so that the pages open from disk too

theme:
  name: material
  language: en
  font: false  # nothing is fetched from elsewhere
  features: [navigation.sections, navigation.top, navigation.footer, content.code.copy, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
      toggle: {icon: material/weather-sunny, name: Light}

plugins: [search]

markdown_extensions:
  - admonition
  - attr_list
  - md_in_html
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

exclude_docs: |
  grafana-dashboard.json

nav:
  - Home: index.md
  - Compared with others: explanation/comparison.md
  - Tutorial: tutorial.md
  - The playground: playground.md
  - For teachers: teachers.md
  - How to:
      - Run programs: how-to/run-programs.md
      - JDKs and Maven dependencies: how-to/jdks-and-dependencies.md
      - Grade a course: how-to/course.md
      - Use an existing assignment: how-to/assignments.md
      - Run a contest: how-to/contest.md
      - Runnable code on a course page: how-to/embed.md
      - Python client: how-to/python.md
      - Let an assistant run Java: how-to/assistants.md
      - Tokens for clients: how-to/tokens.md
      - Turn on TLS: how-to/tls.md
      - Use a reverse proxy: how-to/proxy.md
      - Share jobs between gateways: how-to/several-gateways.md
  - Drop-in interfaces:
      - Replace another server: drop-in.md
      - Jobe, for Moodle's CodeRunner: drop-in/jobe.md
      - Judge0: drop-in/judge0.md
      - Piston: drop-in/piston.md
      - SandboxFusion, for reinforcement learning: drop-in/sandboxfusion.md
  - Operate:
      - For operators: operators.md
      - Supported hosts: hosts.md
      - Sizing: sizing.md
      - Install on hosts: deployment.md
      - Virtual machines with Vagrant: vagrant.md
      - Run in containers: containers.md
      - Run on Kubernetes: kubernetes.md
      - Maintain hosts: maintenance.md
      - Back up and restore jobs: how-to/backup.md
      - Alerts: alerts.md
      - Uninstall: uninstalling.md
  - Troubleshooting: troubleshooting.md
  - Reference:
      - Glossary: glossary.md
      - HTTP API: http.md
      - Run a program: http/run.md
      - Tests by input and output: http/tests.md
      - JUnit tests: http/unit-tests.md
      - Libraries and jars: http/libraries.md
      - Interactive programs: http/interactive.md
      - Diagnostics and completion: http/editors.md
      - Asynchronous jobs: http/jobs.md
      - Uploaded files: http/files.md
      - Returned files: http/returned-files.md
      - Callbacks (webhooks): http/call-backs.md
      - Calls from web pages: http/web-pages.md
      - Errors and limits: http/errors.md
      - Every request and field: reference/http-api.md
      - Configuration: configuration.md
      - Command line: reference/command-line.md
      - Metrics: reference/metrics.md
  - How it works:
      - Architecture: architecture.md
      - The protocol: protocol.md
      - Failure model: failure-model.md
      - Queues, fairness and overload: work.md
      - Compiling and running: java-engine.md
      - Differences from plain java: differences.md
      - Sandbox: sandbox.md
      - Security: security.md
      - Attacks: attacks.md
  - Evidence:
      - How it is tested: testing.md
      - Drills: drills/README.md
      - The Java engine: benchmarks/java.md
      - JDKs and libraries: benchmarks/jdks.md
      - Jars in requests: benchmarks/jars.md
      - Interactive programs: benchmarks/dialogues.md
      - Diagnostics and completion: benchmarks/assist.md
      - CPU-bound programs: benchmarks/compute.md
      - Unit tests: benchmarks/unit-tests.md
      - Reinforcement learning: benchmarks/calls.md
      - Gossip at scale: benchmarks/gossip.md
      - Mutation testing: benchmarks/canaries.md
      - Failover: benchmarks/failover.md
      - Throughput, overload and startup: benchmarks/load.md
  - Decisions:
      - A core without I/O: decisions/0001-pure-cores.md
      - Twisted uses the monotonic clock: decisions/0002-monotonic-reactor.md
      - MessagePack for messages between nodes: decisions/0003-messagepack-frames.md
      - Klein is used in one module only: decisions/0004-klein-behind-one-module.md
      - Own certificate authority, encrypted datagrams: decisions/0005-own-authority-sealed-datagrams.md
      - A program may run twice, but has one response: decisions/0006-at-least-once-exactly-one-answer.md
      - Asynchronous jobs are on the gateway's disk: decisions/0007-jobs-on-disk.md
      - Live output may be lost on the way: decisions/0008-progress-decides-nothing.md
      - A node without free resources keeps its vote: decisions/0009-short-of-resources.md
      - A limit on unread bytes in each channel: decisions/0010-a-window-of-unread-bytes.md
      - No client can fill a table alone: decisions/0011-fair-shares.md
      - The launcher is part of the JDK's modules: decisions/0012-the-launcher-inside-the-jdk.md
      - Faster string concatenation and lambdas: decisions/0013-linkage-without-method-handles.md
      - Gossip in both directions: decisions/0014-gossip-both-ways.md
      - Several gateways share jobs in PostgreSQL: decisions/0015-jobs-of-several-gateways.md
      - Dialogues are replayed: decisions/0016-dialogues-are-replayed.md
