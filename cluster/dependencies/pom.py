"""Reads the dependencies of a POM, and writes a POM that has nothing but dependencies."""

from __future__ import annotations

from xml.etree import ElementTree
from xml.etree.ElementTree import Element, SubElement

import attrs

from cluster.dependencies.declarations import Declarations, Dependency, DependencyError, check_size


def read_pom(text: str) -> Declarations:
    """Read the text of a `pom.xml`. Its plugins and extensions are not read.

    Raises:
        DependencyError: it is not a POM, or its dependencies vary with the machine.
    """
    project = _parse(text)
    declarations = _read_section(project)
    for profile in project.iterfind("profiles/profile"):
        section = _read_section(profile)
        if _text(profile, "activation/activeByDefault") == "true":
            declarations = section.inherit(declarations)
        elif _is_conditional(profile) and _affects(section, declarations):
            raise DependencyError(
                f"pom.xml: the profile {_text(profile, 'id')!r} changes dependencies under a condition: "
                "move those that you need out of the profile"
            )

    properties = {**declarations.properties, "basedir": ".", "project.basedir": "."}
    for name in ("groupId", "artifactId", "version"):
        inherited = _text(project, f"parent/{name}")
        if own := _text(project, name) or inherited:
            properties[f"project.{name}"] = properties[f"pom.{name}"] = own
        if inherited:
            properties[f"project.parent.{name}"] = properties[f"parent.{name}"] = inherited
    parent = project.find("parent")
    return attrs.evolve(
        declarations,
        properties=properties,
        parent=None if parent is None else attrs.evolve(_read_dependency(parent), type="pom"),
        parent_path="" if parent is None else parent.findtext("relativePath", "../pom.xml").strip(),
    )


def _parse(text: str) -> Element:
    check_size(text, "pom.xml")
    if "<!ENTITY" in text:
        raise DependencyError("pom.xml declares XML entities: replace them with <properties>")
    try:
        project = ElementTree.fromstring(text.lstrip("\ufeff \t\r\n"))  # noqa: S314 - it has no entities
    except (ElementTree.ParseError, ValueError) as error:
        raise DependencyError(f"pom.xml is not well-formed XML ({error}): correct it") from error
    for element in project.iter():
        element.tag = element.tag.rpartition("}")[2]
    if project.tag != "project":
        raise DependencyError("pom.xml is not a POM: its root element must be <project>")
    return project


def _text(element: Element, path: str) -> str:
    return element.findtext(path, "").strip()


def _read_section(section: Element) -> Declarations:
    """Read the elements that a project and a profile have in common."""
    declared = section.findall("dependencies/dependency")
    # Of two declarations of one artifact, Maven uses the later.
    entries = {entry.key: entry for entry in map(_read_dependency, declared) if entry.scope != "system"}
    return Declarations(
        dependencies=tuple(entries.values()),
        managed=tuple(
            map(_read_dependency, section.iterfind("dependencyManagement/dependencies/dependency"))
        ),
        properties={entry.tag: (entry.text or "").strip() for entry in section.iterfind("properties/*")},
        files=tuple(_text(entry, "systemPath") for entry in declared if _text(entry, "scope") == "system"),
        repositories=tuple(_text(entry, "url") for entry in section.iterfind("repositories/repository")),
    )


def _read_dependency(element: Element) -> Dependency:
    return Dependency(
        group=_text(element, "groupId"),
        artifact=_text(element, "artifactId"),
        version=_text(element, "version"),
        classifier=_text(element, "classifier"),
        type=_text(element, "type") or "jar",
        scope=_text(element, "scope"),
        exclusions=tuple(
            (_text(entry, "groupId") or "*", _text(entry, "artifactId") or "*")
            for entry in element.iterfind("exclusions/exclusion")
        ),
    )


def _is_conditional(profile: Element) -> bool:
    """Tell whether a plain `mvn test`, which sets no property, may activate the profile."""
    negated = any(_text(profile, f"activation/property/{part}").startswith("!") for part in ("name", "value"))
    return negated or any(profile.find(f"activation/{kind}") is not None for kind in ("jdk", "os", "file"))


def _affects(profile: Declarations, project: Declarations) -> bool:
    used = " ".join(map(str, project.dependencies))
    changes_version = any(f"${{{name}}}" in used for name in profile.properties)
    return bool(profile.dependencies or profile.managed or profile.files or changes_version)


def write_pom(declarations: Declarations) -> str:
    """Return a POM with only the dependencies and managed dependencies of expanded declarations."""
    project = Element("project", xmlns="http://maven.apache.org/POM/4.0.0")
    _append(project, modelVersion="4.0.0", groupId="javacluster", artifactId="dependencies", version="0")
    _append(project, packaging="pom")
    for owner, entries in (
        (SubElement(project, "dependencyManagement"), declarations.managed),
        (project, declarations.dependencies),
    ):
        listed = SubElement(owner, "dependencies")
        for entry in entries:
            element = SubElement(listed, "dependency")
            _append(element, groupId=entry.group, artifactId=entry.artifact, version=entry.version)
            _append(element, classifier=entry.classifier, type=entry.type, scope=entry.scope)
            if entry.exclusions:
                exclusions = SubElement(element, "exclusions")
                for group, artifact in entry.exclusions:
                    _append(SubElement(exclusions, "exclusion"), groupId=group, artifactId=artifact)
    return ElementTree.tostring(project, encoding="unicode")


def _append(element: Element, **children: str) -> None:
    for tag, text in children.items():
        if text:
            SubElement(element, tag).text = text
