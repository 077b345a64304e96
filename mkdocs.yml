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
  logo: images/icon.svg
  favicon: images/icon.svg
  font: false  # nothing is fetched from elsewhere
  features: [navigation.sections, navigation.top, navigation.footer, content.code.copy, toc.follow]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: custom
      accent: custom
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: custom
      accent: custom
      toggle: {icon: material/weather-sunny, name: Light}

extra_css: [theme.css]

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
  operate/grafana-dashboard.json

nav:
  - Home: index.md
  - Tutorial: tutorial.md
  - Use:
      - Run a program: use/run-programs.md
      - Test a project: use/test-projects.md
      - Write Java in the browser: use/playground.md
      - Step through a program: use/step-through.md
      - Run a Swing program: use/windows.md
      - Use another JDK: use/jdks.md
      - Use jars and Maven dependencies: use/dependencies.md
      - Use a cluster on another host: use/remote-cluster.md
      - Run Java from Python: use/python.md
      - Let an assistant run Java: use/assistants.md
      - Reward a model for correct output: use/reward-function.md
      - Reward a model for passing unit tests: use/unit-test-rewards.md
      - Drop-in interfaces:
          - Replace another server: use/drop-in/index.md
          - Jobe, for Moodle's CodeRunner: use/drop-in/jobe.md
          - Judge0: use/drop-in/judge0.md
          - Piston: use/drop-in/piston.md
          - SandboxFusion: use/drop-in/sandboxfusion.md
  - Teach:
      - For teachers: teach/index.md
      - Start from a solution: teach/solution.md
      - Grade a course: teach/course.md
      - Publish an exercise: teach/exercises.md
      - Run a term: teach/terms.md
      - Write an assignment:
          - Use an existing assignment: teach/assignments.md
          - Write a statement: teach/statements.md
          - Protect the tests of an exam: teach/protected-tests.md
          - Grade students' tests: teach/students-tests.md
          - Grade style: teach/style.md
          - Forbid classes and methods: teach/code-rules.md
          - Run a contest: teach/contest.md
      - Run a class:
          - Enrol a class: teach/class-lists.md
          - Use an exercise in Moodle: teach/moodle.md
          - Review a class's results: teach/teachers-page.md
          - Correct a grade: teach/gradebook.md
          - Runnable code on a course page: teach/embed.md
  - Operate:
      - For operators: operate/index.md
      - Supported hosts: operate/hosts.md
      - Network and disks: operate/network-and-disks.md
      - Sizing: operate/sizing.md
      - Install on hosts: operate/deployment.md
      - Virtual machines with Vagrant: operate/vagrant.md
      - Run in containers: operate/containers.md
      - Run on Kubernetes: operate/kubernetes.md
      - Security: operate/security.md
      - Tokens for clients: operate/tokens.md
      - Turn on TLS: operate/tls.md
      - Use a reverse proxy: operate/proxy.md
      - Run several gateways: operate/several-gateways.md
      - Replicate the database: operate/replicated-database.md
      - Connect a learning platform: operate/lti.md
      - Incidents: operate/incidents.md
      - Health: operate/health.md
      - Alerts: operate/alerts.md
      - Maintain hosts: operate/maintenance.md
      - Mixed releases: operate/mixed-releases.md
      - Add and remove peers: operate/peers.md
      - Reboot and recover hosts: operate/recovery.md
      - Share or replace secrets: operate/secrets.md
      - Back up and restore jobs: operate/backup.md
      - Uninstall: operate/uninstalling.md
  - Troubleshooting: troubleshooting.md
  - Reference:
      - HTTP API:
          - Overview: reference/http/index.md
          - Run a program: reference/http/run.md
          - Tests by input and output: reference/http/tests.md
          - JUnit tests: reference/http/unit-tests.md
          - Libraries and jars: reference/http/libraries.md
          - Interactive programs: reference/http/interactive.md
          - Diagnostics and completion: reference/http/editors.md
          - Asynchronous jobs: reference/http/jobs.md
          - Exercises: reference/http/exercises.md
          - Uploaded files: reference/http/files.md
          - Returned files: reference/http/returned-files.md
          - Traces: reference/http/trace.md
          - Dialogs and windows: reference/http/windows.md
          - Callbacks (webhooks): reference/http/call-backs.md
          - Calls from web pages: reference/http/web-pages.md
          - Errors and limits: reference/http/errors.md
          - Every request and field: reference/http-api.md
      - Drop-in interfaces:
          - Common rules: reference/drop-in/index.md
          - Jobe: reference/drop-in/jobe.md
          - Judge0: reference/drop-in/judge0.md
          - Piston: reference/drop-in/piston.md
          - SandboxFusion: reference/drop-in/sandboxfusion.md
      - Grading:
          - assignment.yml: reference/assignment-yml.md
          - Assignments: reference/assignments.md
          - Tests by output: reference/output-tests.md
          - Submissions and results: reference/submissions.md
          - Parts of the score: reference/score-parts.md
          - Checkers and problem packages: reference/contests.md
          - Exercises and courses: reference/exercises.md
          - Statements: reference/statements.md
          - Class lists: reference/class-lists.md
      - Python client: reference/python-client.md
      - Public imports: reference/public-imports.md
      - Tools for assistants: reference/mcp.md
      - The playground: reference/playground.md
      - The embedded playground: reference/embedding.md
      - Command line: reference/command-line.md
      - Rules of run and test: reference/run-and-test.md
      - Projects: reference/projects.md
      - JDKs: reference/jdks.md
      - Dependencies: reference/dependencies.md
      - Configuration: reference/configuration.md
      - Environment variables: reference/environment.md
      - Build files: reference/build-files.md
      - Protected tests: reference/protected-tests.md
      - Metrics: reference/metrics.md
      - The method that starts: reference/entry-points.md
      - Hints: reference/hints.md
      - Glossary: reference/glossary.md
      - Differences from plain java: reference/differences.md
      - Compared with others: reference/comparison.md
  - Internals:
      - Architecture: internals/architecture.md
      - The protocol: internals/protocol.md
      - Failure model: internals/failure-model.md
      - Queues, fairness and overload: internals/work.md
      - Compiling and running: internals/java-engine.md
      - The harness: internals/harness.md
      - Windows: internals/windows.md
      - Grading: internals/grading.md
      - The store: internals/store.md
      - Exercises: internals/exercises.md
      - Sandbox: internals/sandbox.md
      - Attacks: internals/attacks.md
      - Playbooks and roles: internals/ansible.md
      - Tests and benchmarks:
          - How it is tested: internals/testing.md
          - Recorded results: internals/results.md
          - Drills: internals/drills/README.md
          - Workloads: internals/benchmarks/workloads.md
          - The Java engine: internals/benchmarks/java.md
          - Interactive programs: internals/benchmarks/dialogues.md
          - A worker's busiest thread: internals/benchmarks/threads.md
          - Diagnostics and completion: internals/benchmarks/assist.md
          - Failover: internals/benchmarks/failover.md
          - Growth: internals/benchmarks/growth.md
          - Throughput and overload: internals/benchmarks/load.md
          - Further benchmarks: internals/benchmarks/further.md
      - Decisions:
          - A core without I/O: internals/decisions/0001-pure-cores.md
          - Twisted uses the monotonic clock: internals/decisions/0002-monotonic-reactor.md
          - MessagePack for messages between nodes: internals/decisions/0003-messagepack-frames.md
          - Klein is used in one module only: internals/decisions/0004-klein-behind-one-module.md
          - Own CA, encrypted datagrams: internals/decisions/0005-own-authority-sealed-datagrams.md
          - Reruns, but one response: internals/decisions/0006-at-least-once-exactly-one-answer.md
          - Asynchronous jobs are on the gateway's disk: internals/decisions/0007-jobs-on-disk.md
          - Live output may be lost on the way: internals/decisions/0008-progress-decides-nothing.md
          - A node without free resources keeps its vote: internals/decisions/0009-short-of-resources.md
          - A limit on unread bytes in each channel: internals/decisions/0010-a-window-of-unread-bytes.md
          - No client can fill a table alone: internals/decisions/0011-fair-shares.md
          - The launcher is part of the JDK's modules: internals/decisions/0012-the-launcher-inside-the-jdk.md
          - Faster concatenation and lambdas: internals/decisions/0013-linkage-without-method-handles.md
          - Gossip in both directions: internals/decisions/0014-gossip-both-ways.md
          - Several gateways share jobs in PostgreSQL: internals/decisions/0015-jobs-of-several-gateways.md
          - Dialogues are replayed: internals/decisions/0016-dialogues-are-replayed.md
          - Tests share a JVM: internals/decisions/0017-tests-share-a-jvm.md
          - Link JUnit's lambdas ahead of time: internals/decisions/0018-link-junit-ahead-of-time.md
          - Attempts have their own queue: internals/decisions/0019-attempts-have-their-own-queue.md
          - Triggers guard corrected grades: internals/decisions/0020-triggers-guard-corrected-grades.md
          - Faulty versions share a JVM: internals/decisions/0021-faulty-versions-share-a-jvm.md
          - Patroni replicates the store: internals/decisions/0022-patroni-replicates-the-store.md
          - One Ansible module updates a node: internals/decisions/0023-one-module-updates-a-node.md
          - Short jobs pass long ones in express slots: internals/decisions/0024-express-slots.md
          - Roll javac back after each request: internals/decisions/0025-javac-is-rolled-back.md
