"""The sources, libraries and resources that `javacluster run` takes from the project around the named files.

As after a build, resources are in a folder such as `target/classes`, which is on the class path. At the top
of the working directory, they would collide with the program's own files. A jar of them would break programs
that open the URL of a resource as a file.
"""

from __future__ import annotations

import io
import posixpath
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from pathlib import Path

import click
import msgspec

from cluster.api.schemas import EMPTY_FOLDER, SOURCE_ENDING
from cluster.cli.class_path import list_jar_classes, resolve_module
from cluster.cli.sources import read_files
from cluster.errors import ConfigError, JobError
from cluster.projects.data_files import SERVICES, NamedPaths, list_providers
from cluster.projects.layout import BUILD_FILES
from cluster.projects.model import Module, Project, find_project_folder, read_project
from cluster.source.declarations import read_declarations
from cluster.source.path_texts import PathTexts

_WORKING_DIRECTORY = "/tmp/"  # noqa: S108 (the sandbox's own)


def find_project(given: Sequence[Path]) -> Project | None:
    """Return the project of the first path that has one. An unreadable project is only a warning."""
    try:
        folders = (find_project_folder(path) for path in given if path.exists())
        folder = next(filter(None, folders), None)
        return read_project(folder) if folder else None
    except (ConfigError, JobError) as error:
        # The error of a named build file is reported when its dependencies are resolved.
        if not any(path.name in BUILD_FILES and path.name in str(error) for path in given):
            click.echo(f"warning: the project's settings are ignored: {error}", err=True)
        return None


def list_source_roots(project: Project, sources: Iterable[Path]) -> list[Path]:
    """Return the folders in which to look for the classes that sources use, those of their modules first."""
    layout = project.layout
    own = {module.folder for module in select_modules(project, sources)}
    roots = [root for root in layout.test_roots if layout.module_of(root) in own]
    roots = sorted([*layout.main_roots, *roots], key=lambda root: layout.module_of(root) not in own)
    return [project.folder / root for root in roots if own and not root.startswith(("../", "/"))]


def resolve_libraries(project: Project, sources: Iterable[Path]) -> list[Path]:
    """Return the jars and dependencies of the project, if sources are in its source folders."""
    roots = (*project.layout.main_roots, *project.layout.test_roots)
    inside = [file for file in sources if (project.path_of(file) or "").startswith(roots)]
    modules = select_modules(project, inside)
    return resolve_module(project, *modules) if modules else []


def select_modules(project: Project, sources: Iterable[Path]) -> list[Module]:
    by_path = {path: module for module in project.modules for path in (*module.sources, *module.tests)}
    found = (by_path.get(project.path_of(file) or "") for file in sources)
    return list({module.folder: module for module in found if module}.values())


class Resources(msgspec.Struct, frozen=True):
    """Files by their paths in the working directory.

    Attributes:
        data: files that a data file of the command line replaces.
        output: the contents of the `folders`.
        folders: further folders of the class path.
        origins: the local files and empty folders behind `data` and `output`.
        rewritable: the paths in `data` that the program may overwrite.
    """

    data: Mapping[str, bytes] = {}
    output: Mapping[str, bytes] = {}
    folders: tuple[str, ...] = ()
    origins: tuple[Path, ...] = ()
    rewritable: frozenset[str] = frozenset()

    def list_names(self) -> list[str]:
        """Return the names on the class path, where a data file of the same name would come first."""
        return [
            path.removeprefix(folder)
            for folder in self.folders
            for path in self.output
            if path.startswith(folder)
        ]

    def create_jar(self) -> bytes:
        """Return a jar whose manifest adds the folders to the class path."""
        import zipfile  # slow to import

        entries = "\n  ".join(_WORKING_DIRECTORY + folder for folder in self.folders)
        content = io.BytesIO()
        with zipfile.ZipFile(content, "w") as jar:
            manifest = f"Manifest-Version: 1.0\nClass-Path: {entries}\n\n"
            jar.writestr(zipfile.ZipInfo("META-INF/MANIFEST.MF"), manifest)
        return content.getvalue()


def find_providers(project: Project, sources: Collection[Path], roots: Sequence[Path]) -> Iterator[Path]:
    """Yield the sources that the service files of a program name. The JVM may load them without any use."""
    services = {
        name: project.folder / path
        for name, path in _list_resources(project, sources)
        if name.startswith(SERVICES) and project.layout.is_resource(path)
    }
    for content in read_files(services).values():
        for provider in list_providers(content):
            path = provider.partition("$")[0].replace(".", "/") + SOURCE_ENDING
            if file := next((root / path for root in roots if (root / path).is_file()), None):
                yield file


def read_resources(
    project: Project,
    sources: Collection[Path],
    texts: Collection[str],
    jars: Sequence[Path],
    paths: PathTexts,
    *,
    is_protected: bool,
    confirm: Callable[[list[Path]], bool],
) -> Resources:
    """Return the resources of the sources' modules.

    Data files among the sources count only if the code may read them: such a folder may hold anything.
    Protected tests trust the jars of the class path, so their program gets its resources as data files.

    Args:
        confirm: decides on the files among the sources that the code does not name one by one.
    """
    layout = project.layout
    named = NamedPaths(paths.read, ())
    written = NamedPaths(paths.written, ())
    empty: dict[str, Path] = {}
    data: dict[str, Path] = {}
    output: dict[str, Path] = {}
    folders = set()
    for name, path in _list_resources(project, sources):
        if layout.is_resource(path) and not is_protected:
            folder = layout.find_output_folder(path)
            folders.add(folder)
            output[folder + name] = project.folder / path
        elif layout.is_resource(path) or named.has(name):
            data[name] = project.folder / path
        if named.find_folder(layout.in_module(path)):
            data[layout.in_module(path)] = project.folder / path
        for place in {layout.in_module(path), *(() if layout.is_resource(path) else (name,))} - data.keys():
            if folder := written.find_folder(place):
                empty[folder + EMPTY_FOLDER] = project.folder / path.removesuffix(place) / folder
    unnamed = _select_unnamed(project, data.values(), paths)
    if not confirm(sorted(unnamed)):
        data = {path: file for path, file in data.items() if file not in unnamed}
    contents = read_files(data | output)
    for path, file in (data | output).items():
        if SERVICES in path:
            contents[path] = _remove_missing_providers(file, contents[path], texts, jars)
    return Resources(
        {path: contents[path] for path in data} | dict.fromkeys(empty, b""),
        {path: contents[path] for path in output},
        tuple(folder for folder in layout.output_folders if folder in folders),
        (*data.values(), *output.values(), *empty.values()),
        frozenset(map(posixpath.normpath, paths.written)).intersection(data),
    )


def _select_unnamed(project: Project, files: Iterable[Path], paths: PathTexts) -> set[Path]:
    """Return the files among the sources that only their folder or their suffix has selected."""
    names = set(map(posixpath.basename, paths.read))
    unnamed = {file.relative_to(project.folder).as_posix() for file in files if file.name not in names}
    return {project.folder / path for path in unnamed if not project.layout.is_resource(path)}


def _list_resources(project: Project, sources: Collection[Path]) -> Iterator[tuple[str, str]]:
    """Yield each resource's name on the class path and its path, in ascending precedence."""
    paths = {project.path_of(file) for file in sources}
    for module in reversed(select_modules(project, sources) or project.modules[:1]):
        yield from module.resources.items()
        if not paths.isdisjoint(module.tests):
            yield from module.test_resources.items()


def _remove_missing_providers(
    file: Path, content: bytes, texts: Iterable[str], jars: Sequence[Path]
) -> bytes:
    """Return a service file without the classes that the program lacks: each would crash it."""
    declared = {name for text in texts for name in read_declarations(text).names()}
    providers = list_providers(content)
    missing = [
        name
        for name in providers
        if name.partition("$")[0] not in declared and not any(name in list_jar_classes(jar) for jar in jars)
    ]
    if not missing:
        return content
    click.echo(f"warning: {file}: ignored, because the program lacks them: {', '.join(missing)}", err=True)
    return "".join(f"{name}\n" for name in providers if name not in missing).encode()
