"""An offline Maven for tests: every repository is mirrored to a folder on this machine."""

import shlex
import shutil
import zipfile
from pathlib import Path

import pytest

DEBIAN = Path("/usr/share/maven-repo")


def offline_maven(folder):
    """Return environment variables for a Maven that has Debian's artifacts and those of `publish`."""
    if not shutil.which("mvn") or not (DEBIAN / "org/apache/maven/plugins/maven-dependency-plugin").is_dir():
        message = "needs the packages maven and libmaven-dependency-plugin-java"
        pytest.skip(message)
    published = folder / "published"
    published.mkdir(parents=True, exist_ok=True)
    settings = folder / "settings.xml"
    settings.write_text(f"""<settings>
      <localRepository>{folder / "local"}</localRepository>
      <mirrors><mirror>
        <id>debian</id><mirrorOf>*,!published</mirrorOf><url>{DEBIAN.as_uri()}</url>
      </mirror></mirrors>
      <profiles><profile><id>tests</id><repositories><repository>
        <id>published</id><url>{published.as_uri()}</url>
      </repository></repositories></profile></profiles>
      <activeProfiles><activeProfile>tests</activeProfile></activeProfiles>
    </settings>""")
    command = [
        "mvn",
        "--offline",
        "-Daether.offline.protocols=file",
        "-s",
        str(settings),
        "-gs",
        str(settings),
    ]
    return {"JAVACLUSTER_MAVEN": shlex.join(command), "XDG_CACHE_HOME": str(folder / "cache")}


def publish(folder, coordinate, body="", packaging="jar"):
    """Add an artifact to the repository of `offline_maven(folder)`."""
    group, artifact, version = coordinate.split(":")
    place = folder.joinpath("published", *group.split("."), artifact, version)
    place.mkdir(parents=True, exist_ok=True)
    (place / f"{artifact}-{version}.pom").write_text(
        f"<project><modelVersion>4.0.0</modelVersion><groupId>{group}</groupId><artifactId>{artifact}"
        f"</artifactId><version>{version}</version><packaging>{packaging}</packaging>{body}</project>"
    )
    if packaging == "jar":
        with zipfile.ZipFile(place / f"{artifact}-{version}.jar", "w") as jar:
            jar.writestr("name.txt", coordinate)
