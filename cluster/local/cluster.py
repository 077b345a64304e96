"""The embedded cluster: gateways and peers on this machine, usually on loopback, each in its own process.

One directory holds all its files: its layout (`cluster.json`), the key, the certificate authority and the
owner's token that its nodes share, and a directory for each node with its `node.yml`, record, logs, and the
identity of its process (`process.json`). Only processes recorded there are ever signalled, and only if their
start time still matches.
"""

from __future__ import annotations

import itertools
import os
import shlex
import signal
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

import msgspec

from cluster import client
from cluster.errors import (
    DEFAULT_JDK_MISSING,
    ConfigError,
    EnvironmentFault,
    MissingCluster,
    RemoteProtocolError,
    StorageError,
    Unavailable,
)
from cluster.host_resources import BACKUPS, SHARED_CPUS
from cluster.ids import Role
from cluster.local import settings
from cluster.local.forks import OUTPUT, command_of, forked
from cluster.local.namespaces import Namespaces
from cluster.local.processes import (
    Port,
    Process,
    arguments_of,
    bury,
    first_outgoing_port,
    one_at_a_time,
    spawn,
    stop,
    wait_until,
)
from cluster.net.disk.atomic_write import PUBLIC_MODE, replace_file
from cluster.net.signals import SKIP_DRAIN

if TYPE_CHECKING:
    from cluster.local.start_watch import StartWatch

HOST = "127.0.0.1"
JAVA = "java"
"""Directory of the artifact cache, next to those of the nodes, if the user's cache can't be used."""
GATEWAY = 0
PEERS = 3
PEERS_MAX = 99
BASE_PORT = 8000
HTTP_PORT = 8888

DIRECTORY = Path(".javacluster")
"""Where a cluster is unless another directory is named."""

LAYOUT = "cluster.json"
"""The file with a cluster's `Layout`, in its directory."""

UNFINISHED = "unfinished"
"""This file exists while the nodes' directories may not match `cluster.json`."""

MOVE = 1000
"""How far the ports that are suggested in place of taken ones are from these."""

MOVES_MAX = 20

NAME_MAX = 63
"""Characters that fit into a file's name in any script."""

AUTHORITY = "authority"
"""The directory of a cluster's own authority, next to those of its nodes."""

READY_S = 120.0
"""How long a starting cluster may make no progress while no node is at a step of its start (`StartWatch`)."""

ASK_S = 0.2
"""Seconds between two readiness checks of the nodes; each takes CPU time that their start needs."""

LOOK_S = 1.0
"""Seconds between two questions to the nodes what they prepare."""

STOP_MARGIN_S = 5.0
"""Beyond its drain time, how long a node may take to stop before it is killed."""


class Layout(msgspec.Struct, frozen=True):
    """The options that an embedded cluster was made with; stored, so that every command knows them.

    Attributes:
        peers: number of peers; their ids are 1 to `peers`, the first gateway's is 0.
        gateways: number of gateways; further ones have the ids above the peers'.
        base_port: node i has UDP base + 10 i, and TCP (peers) 2 and HTTP 3 above that; the gateway UDP base.
        http_port: where the gateway serves clients.
        settings: dotted keys of `node.yml` and their values, for every node.
        network: the network in whose namespaces the nodes run; None: they run on loopback.
        jdks: directories of the JDKs that `up` found; the default of `java.lazy_homes`.
        memory_max: the heap size that `up` found this host to have room for; the default of
            `limits_max.memory_bytes`, unless it is 0.
        serve_early: the default of `java.serve_early`, unless the settings ask for a certain warm-up.
            Benchmarks and drills need completely prepared nodes, so only `up` sets it.
        changed_peers: the peers' ids after `voters set`; `peers` then only numbers the further gateways.
        shares_cpus: the workers know that they compete for CPUs. In benchmarks and drills, each stands for a
            host of its own.
    """

    peers: int = PEERS
    base_port: int = BASE_PORT
    http_port: int = HTTP_PORT
    settings: dict[str, Any] = {}
    gateways: int = 1
    network: Namespaces | None = None
    jdks: tuple[str, ...] = ()
    memory_max: int = 0
    serve_early: bool = False
    changed_peers: tuple[int, ...] = ()
    shares_cpus: bool = False

    def host(self, node: int) -> str:
        """The address that a node listens at."""
        return HOST if self.network is None else self.network.address(node)

    def ids(self) -> tuple[int, ...]:
        """The ids of all nodes in ascending order, which begins with the first gateway."""
        return tuple(sorted(self.peer_ids() + self.gateway_ids()))

    def peer_ids(self) -> tuple[int, ...]:
        """The ids of the peers, in ascending order."""
        return self.changed_peers or tuple(range(1, self.peers + 1))

    def gateway_ids(self) -> tuple[int, ...]:
        """The ids of the gateways; the first one is the gateway that commands talk to."""
        return (GATEWAY, *range(self.peers + 1, self.peers + self.gateways))

    def describe_ids(self) -> str:
        """The ids of all nodes, for a message."""
        ids = self.ids()
        if ids[-1] == len(ids) - 1:
            return f"0 (the gateway) to {ids[-1]}"
        return f"0 (the gateway), {', '.join(map(str, ids[1:]))}"

    def name(self, node: int) -> str:
        """A node's name in the output of commands."""
        if node == GATEWAY:
            return "the gateway"
        return f"gateway {node}" if node in self.gateway_ids() else f"peer {node}"

    def members(self) -> list[dict[str, Any]]:
        return [self.member(node) for node in self.ids()]

    def member(self, node: int) -> dict[str, Any]:
        """A node's entry in `members`."""
        if node == GATEWAY:
            return {
                "id": GATEWAY,
                "role": Role.GATEWAY.value,
                "host": self.host(GATEWAY),
                "udp": self.base_port,
                "http": self.http_port,
            }
        udp = self.base_port + 10 * node
        place = {"id": node, "host": self.host(node), "udp": udp, "http": udp + 3}
        if node in self.gateway_ids():
            return {**place, "role": Role.GATEWAY.value}
        return {**place, "role": Role.PEER.value, "tcp": udp + 2}

    def document(self, node: int) -> dict[str, Any]:
        """Return the content of a node's `node.yml`, whose values are not checked yet.

        Raises:
            ConfigError: a setting's key leads into a value that is no section.
        """
        document: dict[str, Any] = {
            "cluster": "local",
            "node": node,
            "members": self.members(),
            "key_file": "../cluster.key",
            "tls": {"authority": "authority.pem", "certificate": "node.pem", "key": "node.key"},
            "java": {"cache_directory": f"../{JAVA}"},
        }
        if "java.cache_directory" not in self.settings:
            document["java"]["user_cache"] = True
        if self.serve_early and "java.compiler_warmup_rounds" not in self.settings:
            document["java"]["serve_early"] = True
        if self.jdks:
            document["java"]["lazy_homes"] = list(self.jdks)
        if self.memory_max and "limits.memory_bytes" not in self.settings:
            document["limits_max"] = {"memory_bytes": self.memory_max}
        for key, value in self.settings.items():
            settings.assign(document, key, value)
        return document

    def digests(self, node: int) -> dict[str, str]:
        """Return a hash for each section of a node's `node.yml`, of what the node reads there."""
        return settings.digests(self.document(node), gateway=node in self.gateway_ids())

    def shares_records(self, other: Layout) -> bool:
        """Whether the nodes' records of another layout hold in this one."""
        if (self.peer_ids(), self.gateway_ids()) != (other.peer_ids(), other.gateway_ids()):
            return False
        keys = ("cluster", "members", "state_directory")
        return all(self.settings.get(key) == other.settings.get(key) for key in keys)

    def http_url(self, node: int) -> str:
        return f"http://{self.host(node)}:{self.member(node)['http']}"

    def moved(self) -> Layout | None:
        """Return this layout on other ports that are all free; None if none are found in a few tries.

        Higher ports are tried first, then those above the defaults. All are below the ports that the kernel
        gives to outgoing connections, because any connection could take one of these before a node starts.
        """
        end = first_outgoing_port()
        for base_port, http_port in ((self.base_port, self.http_port), (BASE_PORT, HTTP_PORT)):
            for step in range(1, MOVES_MAX + 1):
                shift = step * MOVE
                moved = msgspec.structs.replace(
                    self, base_port=base_port + shift, http_port=http_port + shift
                )
                ports = [port for node in moved.ids() for port in moved.ports(node)]
                if max(port.number for port in ports) < end and not any(port.taken() for port in ports):
                    return moved
        return None

    def ports(self, node: int) -> list[Port]:
        """List the host's ports that a node listens on: none, if the node has its own network namespace."""
        if self.network is not None:
            return []
        member = self.member(node)
        named = (("udp", "udp"), ("tcp", "tcp"), ("http", "tcp"))
        return [Port(HOST, kind, member[name]) for name, kind in named if name in member]


def _is_usable(view: client.ClusterView) -> bool:
    """`up` has checked the default JDK. A gateway misses it only until the peers restart."""
    return view.ready or view.not_ready_reason.startswith(DEFAULT_JDK_MISSING)


def authority_of(config: Path) -> Path:
    """Return where the authority of a node is unless it is named: beside its `node.yml`.

    The nodes of an embedded cluster share the authority in the cluster's directory.
    """
    directory = config.resolve().parent
    return (directory.parent if (directory.parent / LAYOUT).exists() else directory) / AUTHORITY


def cluster_of(pid: int) -> Path | None:
    """Return the directory of the embedded cluster that a process is a node of; None if it is none."""
    arguments = arguments_of(pid)
    for option, value in itertools.pairwise(arguments):
        directory = Path(value).parent.parent
        if option == "--config" and (directory / LAYOUT).exists():
            return directory
    return None


class Life(msgspec.Struct, frozen=True):
    """The process that was last started for a node.

    Attributes:
        signal: the signal that `kill` sent it, if any.
        settings: the hashes of the settings that it was started with (`Layout.digests`).
        validity: that of the certificates that it was started with, if it is known.
    """

    process: Process
    signal: str = ""
    settings: dict[str, str] = {}
    validity: tuple[float, float] | None = None


class NodeProcess(msgspec.Struct, frozen=True):
    """A node as this machine's process table shows it.

    Attributes:
        pid: 0 while the node does not run.
        fate: empty while the node runs; else the reason why it does not, for the user.
    """

    id: int
    pid: int
    fate: str


class LocalCluster:
    """One embedded cluster, identified by its directory; repeating an operation does no harm."""

    def __init__(self, directory: Path) -> None:
        """Nothing is read or written yet."""
        self.directory = directory.absolute()
        self._layout_file = self.directory / LAYOUT
        self._unfinished_file = self.directory / UNFINISHED

    # --- layout and files --------------------------------------------------------------------------

    @property
    def layout(self) -> Layout:
        """The options that the cluster was made with.

        Raises:
            EnvironmentFault: there is no cluster in this directory, or its layout can't be read.
        """
        try:
            return msgspec.json.decode(self._layout_file.read_bytes(), type=Layout)
        except FileNotFoundError:
            raise MissingCluster(str(self.directory)) from None
        except (OSError, msgspec.DecodeError) as error:
            raise EnvironmentFault(
                f"{self._layout_file}: can't be read ({error}); remove it and run `javacluster up`, "
                "which restores it and keeps the data"
            ) from error

    @property
    def exists(self) -> bool:
        """Whether a cluster was made in this directory.

        Raises:
            StorageError: this user may not look into the directory.
        """
        try:
            return self._layout_file.exists()
        except OSError as error:
            raise StorageError(f"can't read {self.directory}: {error.strerror}") from error

    @property
    def gateway_url(self) -> str:
        return self.http_url(GATEWAY)

    def http_url(self, node: int) -> str:
        return self.layout.http_url(node)

    def node_directory(self, node: int) -> Path:
        return self.directory / f"node-{node}"

    def config_file(self, node: int) -> Path:
        return self.node_directory(node) / "node.yml"

    def output_file(self, node: int) -> Path:
        """The file with everything that a node's process printed."""
        return self.node_directory(node) / OUTPUT

    def can_follow(self, layout: Layout) -> bool:
        """Whether a cluster is here that needs other settings at most, so that its nodes may run."""
        if not self.exists or self._unfinished_file.exists():
            return False
        old = self.layout
        with_new_settings = msgspec.structs.replace(
            old,
            settings=layout.settings,
            jdks=layout.jdks,
            memory_max=layout.memory_max,
            serve_early=layout.serve_early,
            shares_cpus=layout.shares_cpus,
        )
        if with_new_settings != layout:
            return False
        sections = (settings.changed(old.digests(node), layout.digests(node)) for node in layout.ids())
        return all(each <= settings.ROLLING | settings.TOGETHER for each in sections)

    def make(self, layout: Layout, report: Callable[[str], object] = lambda _line: None) -> None:
        """Write all files that the nodes of this layout need. The data stays; `report` is told if it moves.

        Where only settings differ, the nodes may run: `outdated` returns which of them must restart.

        Raises:
            ConfigError: a setting is wrong, or another cluster runs here.
            StorageError: the directory can't be written.
        """
        self._check_settings(layout)
        with self._writing():
            self.directory.mkdir(parents=True, exist_ok=True)
            with one_at_a_time(self.directory / "lock"):
                if not self.can_follow(layout):
                    self._change_nodes(layout, report)
                elif self.layout != layout:
                    self._change_settings(layout)

    def store_layout(self, layout: Layout) -> None:
        """Write `cluster.json`, and nothing else.

        Raises:
            StorageError: the directory can't be written.
        """
        with self._writing():
            replace_file(self._layout_file, msgspec.json.encode(layout), PUBLIC_MODE)

    def mark_unfinished(self) -> None:
        """Have the next `make` arrange all nodes' directories. No node starts before that.

        Raises:
            StorageError: the directory can't be written.
        """
        with self._writing():
            replace_file(self._unfinished_file, b"", PUBLIC_MODE)

    @contextmanager
    def _writing(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            raise StorageError(f"can't write {self.directory}: {error.strerror}") from error

    def _check_settings(self, layout: Layout) -> None:
        from cluster.config import config_of

        states = set()
        for node in layout.ids():
            config = config_of(layout.document(node))
            if config.node != node:
                raise ConfigError("$.node: each node needs its own id: leave this setting out")
            states.add((self.node_directory(node) / config.state_directory).resolve())
        if len(states) < len(layout.ids()):
            raise ConfigError(
                "$.state_directory: each node needs its own: use a relative path inside the node's directory"
            )

    def _change_nodes(self, layout: Layout, report: Callable[[str], object]) -> None:
        from cluster.local.node_directories import NodeDirectories, list_directories

        self._require_stopped(list_directories(self.directory))
        is_complete = self.exists and not self._unfinished_file.exists()
        keeps_records = is_complete and layout.shares_records(self.layout)
        documents = {self.node_directory(node): layout.document(node) for node in layout.ids()}
        self.mark_unfinished()
        directories = NodeDirectories(self.directory, self.directory / AUTHORITY, report)
        directories.arrange(documents, keeps_records=keeps_records)
        self.store_layout(layout)
        self._unfinished_file.unlink()

    def _require_stopped(self, nodes: Iterable[int]) -> None:
        if self.exists and self.pids():
            raise ConfigError("a cluster made with other options runs here: `javacluster down` first")
        for node in nodes:
            if pid := self._process(node).pid:
                raise ConfigError(f"node {node} runs here, but {LAYOUT} does not list it: `kill {pid}` first")

    def _change_settings(self, layout: Layout) -> None:
        from cluster.local import node_files

        for node in layout.ids():
            node_files.write_config(self.config_file(node), layout.document(node))
        self.store_layout(layout)

    def set_peers(self, peers: Collection[int]) -> None:
        """Write these peers into the layout and each `node.yml`. Running nodes use them after SIGHUP.

        Raises:
            StorageError: the directory can't be written.
        """
        from cluster.local import node_files

        with one_at_a_time(self.directory / "lock"):
            old = self.layout
            layout = msgspec.structs.replace(old, changed_peers=tuple(sorted(peers)))
            with self._writing():
                for node in layout.ids():
                    if node in old.ids() and self.node_directory(node).exists():
                        node_files.write_config(self.config_file(node), layout.document(node))
                    else:
                        self._make_node(layout, node)
                    if life := self._life(node):  # so that `up` restarts no node for it
                        digests = {**life.settings, "members": layout.digests(node)["members"]}
                        self._remember(node, msgspec.structs.replace(life, settings=digests))
                self.store_layout(layout)

    def renew_certificates(self, node: int) -> bool:
        """Renew a node's certificates if they end soon; return whether they did. `outdated` then names it.

        Raises:
            EnvironmentFault: their authority is not here, or a file can't be written.
        """
        from cluster.local import certificates

        with one_at_a_time(self.directory / "lock"):
            validity = certificates.read_validity(self.config_file(node))
            if validity is None or not certificates.needs_renewal(validity):
                return False
            with self._writing():
                certificates.renew(self.config_file(node), self.directory / AUTHORITY)
            return True

    def _make_node(self, layout: Layout, node: int) -> None:
        from cluster.local import node_files

        node_files.make_node(self.config_file(node), layout.document(node), self.directory / AUTHORITY)

    # --- processes ---------------------------------------------------------------------------------

    def processes(self) -> list[NodeProcess]:
        """List all nodes, the first gateway first, as the process table shows them now."""
        return [self._process(node) for node in self.layout.ids()]

    def find_process(self, node: int) -> NodeProcess:
        """Return one of `processes`; raise ConfigError if there is no such node."""
        if node not in self.layout.ids():
            raise ConfigError(f"there is no node {node}: the nodes are {self.layout.describe_ids()}")
        return self._process(node)

    def pids(self) -> dict[int, int]:
        """Return the process id of each node that runs."""
        return {process.id: process.pid for process in self.processes() if process.pid}

    def look(self, node: int = GATEWAY) -> client.ClusterView | None:
        """Return a node's view of the cluster; None if it does not respond."""
        try:
            return client.look(self.http_url(node))
        except (Unavailable, RemoteProtocolError):
            return None

    def start(self, *nodes: int) -> tuple[int, ...]:
        """Start those of the given nodes that don't run, or of all nodes if none is given; return their ids.

        Raises:
            EnvironmentFault: a port is taken, or a file can't be written.
        """
        with one_at_a_time(self.directory / "lock"):
            return self._start(nodes)

    def _start(self, nodes: tuple[int, ...]) -> tuple[int, ...]:
        from cluster.local import node_files

        if self._unfinished_file.exists():
            raise EnvironmentFault("a change of the cluster's options was interrupted: run `javacluster up`")
        missing = tuple(node for node in nodes or self.layout.ids() if not self.find_process(node).pid)
        for port in (port for node in missing for port in self.layout.ports(node)):
            if port.taken():
                raise EnvironmentFault(self._explain(port))
        for node in missing:
            if not self.node_directory(node).exists():
                # Its disk was lost. A new record has no vote at first (N5).
                self._make_node(self.layout, node)
            if node in self.layout.gateway_ids():
                with self._writing():
                    node_files.share_owner_token(self.directory, self.config_file(node))
            # Each start begins a new output file, so that `up` can show the last line of a node that ended.
            self.output_file(node).unlink(missing_ok=True)
        variables = self.list_variables()
        if len(missing) > 1 and self.layout.network is None:
            with forked([self.config_file(node) for node in missing], variables) as processes:
                for node, process in zip(missing, processes, strict=True):
                    self._remember_start(node, process)
            return missing
        for node in missing:
            command = command_of(self.config_file(node))
            if self.layout.network is not None:
                command = [*self.layout.network.inside(node), *command]
            process = spawn(command, self.node_directory(node), self.output_file(node), variables)
            try:
                self._remember_start(node, process)
            except OSError as error:
                process.send(signal.SIGKILL)  # no command could stop a node that is not recorded
                raise StorageError(f"can't write {self.directory}: {error.strerror}") from error
        return missing

    def list_variables(self) -> dict[str, str]:
        """Return the nodes' variables. The backups of `up` must outlast the deletion of its directory."""
        if not self.layout.shares_cpus:  # a benchmark or a drill
            return {}
        state = Path(os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state")).absolute()
        name = "-".join(self.directory.parts[1:])[-NAME_MAX:]
        backups = os.environ.get(BACKUPS) or str(state / "javacluster/backups" / name)
        return {SHARED_CPUS: str(self.directory), BACKUPS: backups}

    def _explain(self, port: Port) -> str:
        """Say who has a port that this cluster needs, and which commands help."""
        owner = cluster_of(port.owner_pid())
        stop_it = "stop that process"
        by = port.owner()
        if owner is not None:
            by = f"the cluster in {owner}"
            stop_it = f"stop that one with `javacluster down --directory {shlex.quote(str(owner))}`"
        text = (
            f"{port.kind} port {port.number} of {port.host} is taken{' by ' + by if by else ''}: {stop_it}, "
        )
        moved = self.layout.moved()
        if moved is None:
            return f"{text}or choose others with --base-port and --http-port"
        is_default = self.directory == DIRECTORY.absolute()
        directory = "" if is_default else f" --directory {shlex.quote(str(self.directory))}"
        ports = f"--base-port {moved.base_port} --http-port {moved.http_port}"
        return f"{text}or use other ports: `javacluster up{directory} {ports}`"

    def outdated(self) -> dict[int, frozenset[str]]:
        """Return the running nodes whose settings or certificates changed since their start, and what did."""
        found = {
            node: self._list_changes(node, life)
            for node in self.layout.ids()
            if (life := self._life(node)) and life.process.alive()
        }
        return {node: changes for node, changes in found.items() if changes}

    def _list_changes(self, node: int, life: Life) -> frozenset[str]:
        from cluster.local import certificates

        digests = self.layout.digests(node)
        sections = settings.changed(life.settings, digests)
        validity = certificates.read_validity(self.config_file(node))
        if life.validity is None or validity in {None, life.validity}:
            return sections
        if certificates.allows_rolling_restart(life.validity):
            return sections | {settings.RENEWED}
        return sections | {settings.EXPIRED}

    def kill(self, node: int, number: signal.Signals) -> int:
        """Send a node a signal; return the pid that got it.

        Raises:
            Unavailable: the node does not run.
        """
        process = self.find_process(node)
        life = self._life(node)
        if life is None or not life.process.send(number):
            raise Unavailable(
                f"node {node} does not run: {process.fate}; `javacluster start {node}` starts it"
            )
        if number in {signal.SIGKILL, signal.SIGTERM}:
            self._remember(node, msgspec.structs.replace(life, signal=number.name))
            if number is signal.SIGKILL:
                wait_until(lambda: not life.process.alive(), STOP_MARGIN_S)
                bury(life.process, "bwrap")
        return life.process.pid

    def down(self) -> tuple[int, ...]:
        """Stop every node; see `stop`."""
        if not self.exists:
            return ()
        with one_at_a_time(self.directory / "lock"):
            return self._stop(self.layout.ids(), drain_peers=False)

    def stop(self, *nodes: int) -> tuple[int, ...]:
        """Stop nodes: the gateways first, so that peers can still finish the jobs that clients wait for.

        Returns:
            the nodes that did not stop in time and were killed.
        """
        with one_at_a_time(self.directory / "lock"):
            return self._stop(nodes)

    def _stop(self, nodes: Iterable[int], *, drain_peers: bool = True) -> tuple[int, ...]:
        lives = {node: life for node in nodes if (life := self._life(node))}
        fronts = self.layout.gateway_ids()
        peers = [life.process for node, life in lives.items() if node not in fronts]
        gateways = [life.process for node, life in lives.items() if node in fronts]
        from cluster.config import WorkSettings, load

        work = WorkSettings()
        with suppress(ConfigError):  # a mistake in the file must not keep the nodes running
            work = load(self.config_file(GATEWAY)).work
        patience = work.drain_s + STOP_MARGIN_S
        killed = set(stop(gateways, patience))
        if not drain_peers:  # no gateway is left to take their results
            for peer in peers:
                peer.send(SKIP_DRAIN)
        killed.update(stop(peers, patience))
        for node in lives:
            self._process_file(node).unlink(missing_ok=True)
        return tuple(node for node, life in lives.items() if life.process in killed)

    def wait_until_serving(
        self,
        patience_s: float = READY_S,
        show: Callable[[StartWatch], None] = lambda _watch: None,
        started: Collection[int] = (),
    ) -> client.ClusterView:
        """Wait until the first gateway follows a leader and every running node reports that it is ready.

        Args:
            patience_s: how long there may be no progress; nodes that prepare the JDK have more time.
            show: called each second with what the nodes prepare.
            started: nodes that were just started. One with a fault may have ended before it is looked at.

        Raises:
            EnvironmentFault: a node ended; the text has the last line that it printed.
            Unavailable: the cluster does not serve, and nothing moves; the text says where each node stands.
        """
        from cluster.local.start_watch import StartWatch  # most commands need only the layout

        view = client.ClusterView()
        nodes = [process.id for process in self.processes() if process.pid or process.id in started]
        watch = StartWatch({node: self.layout.name(node) for node in nodes}, patience_s)

        def ready() -> bool:
            nonlocal view
            for node in nodes:
                if not self._process(node).pid:
                    raise EnvironmentFault(f"node {node} stopped: {self.last_words(node)}")
            try:
                view = client.look(self.gateway_url)
                return (
                    _is_usable(view) and view.leader is not None and all(self._serves(view, i) for i in nodes)
                )
            except (Unavailable, RemoteProtocolError):
                return False

        while not wait_until(ready, min(LOOK_S, patience_s), ASK_S):
            for node in nodes:
                watch.hear(node, self._lacks(node))
            show(watch)
            if still := watch.stalled_s():
                raise Unavailable(
                    f"the cluster is not ready, and nothing has changed for {still:.0f} s "
                    f"(`javacluster up` waits longer): {self._standing(watch)}"
                )
        return view

    def _lacks(self, node: int) -> str | None:
        """Return what a node lacks or prepares; "" if it is ready, None if it does not respond."""
        if (own := self.look(node)) is None:
            return None
        row = own.node(node)
        if row is not None and row.trouble:
            return row.trouble
        return "waiting for a leader" if own.leader is None else own.not_ready_reason

    def _standing(self, watch: StartWatch) -> str:
        """Say where each node stands that does not serve, for how long, and what it printed last."""
        waiting = [
            f"{self.layout.name(node)}: {said}, for {seconds:.0f} s; last in its log: {self.last_words(node)}"
            for node, said, seconds in watch.waiting()
        ]
        return "; ".join(waiting) or "each node is ready, but they do not follow the same leader"

    def _serves(self, view: client.ClusterView, node: int) -> bool:
        """Whether a node is ready, with warm JVMs, and follows the same leader as the gateway.

        After a node's restart the gateway shows its earlier state for a while, so the node itself is asked.
        """
        row = view.node(node)
        alive = row is not None and row.status == "ALIVE"
        if not alive or node == GATEWAY:
            return alive  # `view` comes from this gateway itself
        own = client.look(self.http_url(node))
        return _is_usable(own) and own.leader == view.leader

    def last_words(self, node: int) -> str:
        """Return the last line that a node's process printed, or a text that names its empty output file."""
        return self._read_last_line(node).removeprefix("Error: ") or f"{self.output_file(node)} is empty"

    def read_last_error(self, node: int) -> str:
        """Return the error with which a node's process ended; empty if it was stopped, or never started."""
        last = self._read_last_line(node)
        return last.removeprefix("Error: ") if last.startswith("Error: ") else ""

    def _read_last_line(self, node: int) -> str:
        try:
            output = self.output_file(node).read_text(encoding="utf-8", errors="replace")
        except OSError:
            return ""
        return output.rstrip().rpartition("\n")[2].strip()

    def _process(self, node: int) -> NodeProcess:
        life = self._life(node)
        if life is None:
            return NodeProcess(node, 0, "not started")
        if life.process.alive():
            return NodeProcess(node, life.process.pid, "")
        fates = {"": "ended by itself", signal.SIGTERM.name: "stopped by SIGTERM"}
        return NodeProcess(node, 0, f"DOWN ({fates.get(life.signal, f'killed by {life.signal}')})")

    def _life(self, node: int) -> Life | None:
        try:
            return msgspec.json.decode(self._process_file(node).read_bytes(), type=Life)
        except FileNotFoundError:
            return None
        except (OSError, msgspec.DecodeError) as error:
            raise StorageError(f"{self._process_file(node)}: {error}") from error

    def _remember_start(self, node: int, process: Process) -> None:
        from cluster.local import certificates

        validity = certificates.read_validity(self.config_file(node))
        self._remember(node, Life(process, settings=self.layout.digests(node), validity=validity))

    def _remember(self, node: int, life: Life) -> None:
        temporary = self._process_file(node).with_suffix(".new")
        temporary.write_bytes(msgspec.json.encode(life))
        temporary.replace(self._process_file(node))

    def _process_file(self, node: int) -> Path:
        return self.node_directory(node) / "process.json"
