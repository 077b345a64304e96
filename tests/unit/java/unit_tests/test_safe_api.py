"""The JDK members that protected tests allow and forbid."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from cluster.java.compile import allowlist
from cluster.java.unit_tests import safe_api

PATH = "Ljava/nio/file/Path;"
OPTIONS = "[Ljava/nio/file/CopyOption;"

FORBIDDEN = """
java/lang/Class forName getDeclaredFields getMethod getModule getProtectionDomain newInstance
java/lang/ClassLoader <init> loadClass setDefaultAssertionStatus
java/lang/Runtime addShutdownHook exec load
java/lang/System getLogger getProperties load setProperties setProperty
java/lang/Thread enumerate getAllStackTraces getThreadGroup setDefaultUncaughtExceptionHandler stop
java/lang/StackWalker getInstance
java/util/concurrent/locks/LockSupport getBlocker
java/lang/invoke/MethodHandles lookup
java/lang/management/ManagementFactory getPlatformMBeanServer getPlatformMXBean getRuntimeMXBean
java/lang/management/ThreadInfo toString
java/lang/management/ThreadMXBean dumpAllThreads getThreadInfo setThreadCpuTimeEnabled
java/lang/reflect/Method invoke
java/beans/Statement execute
java/io/File setExecutable setReadable setReadOnly setWritable toURL
java/io/ObjectInputStream <init> enableResolveObject resolveClass setObjectInputFilter
java/io/ObjectOutputStream <init> useProtocolVersion
java/net/URI toURL
java/net/URL <init> getContent openConnection
java/net/http/HttpClient <init> sslContext
java/net/http/HttpClient$Builder authenticator proxy sslContext
java/nio/channels/FileChannel map
java/nio/file/FileSystem provider
java/nio/file/Files createLink createSymbolicLink setAttribute
java/nio/file/SecureDirectoryStream getFileAttributeView
java/awt/Font createFont
java/awt/Graphics2D draw drawImage:(Ljava/awt/Image;Ljava/awt/geom/AffineTransform;) fill
java/awt/image/Raster createRaster
java/nio/file/attribute/PosixFileAttributeView setOwner setPermissions
java/security/MessageDigest getProvider
java/text/spi/NumberFormatProvider <init>
java/time/zone/ZoneRulesProvider registerProvider
java/util/Properties loadFromXML
java/util/ResourceBundle getBundle
java/util/ServiceLoader load
java/util/TimeZone setDefault
java/util/concurrent/CountedCompleter pollNextLocalTask
java/util/concurrent/ForkJoinPool setParallelism
java/util/concurrent/ForkJoinTask pollSubmission
java/util/concurrent/RecursiveAction pollTask
java/util/concurrent/RecursiveTask peekNextLocalTask
java/util/concurrent/atomic/AtomicReferenceFieldUpdater newUpdater
java/util/logging/FileHandler <init>
java/util/logging/Handler <init> getFormatter
java/util/logging/SimpleFormatter format
java/util/logging/StreamHandler <init>
java/util/zip/ZipFile <init>
java/util/logging/Logger getLogger:(Ljava/lang/String;Ljava/lang/String;) setFilter
javax/crypto/Cipher getProvider
javax/crypto/SealedObject getObject
javax/imageio/ImageIO scanForPlugins
javax/own/OwnException getAllStackTraces setWritable
javax/swing/JOptionPane showInputDialog showMessageDialog
javax/xml/transform/TransformerException <init>
"""
ALLOWED = f"""
java/awt/geom/Area <init> contains intersect
java/awt/geom/Point2D$Float distance
java/awt/Graphics2D drawImage:(Ljava/awt/Image;IILjava/awt/image/ImageObserver;)Z
java/awt/image/BufferedImage <init>:(III)V getRGB setRGB
java/io/File delete renameTo
java/lang/Class getModifiers getResourceAsStream getSimpleName
java/lang/Thread interrupt join start
java/lang/management/ManagementFactory getThreadMXBean
java/lang/management/ThreadMXBean findDeadlockedThreads getCurrentThreadCpuTime
java/net/http/HttpClient newHttpClient send
java/net/http/HttpRequest$Builder GET build uri
java/nio/file/FileVisitOption FOLLOW_LINKS
java/nio/file/Files copy:(Ljava/io/InputStream;{PATH}{OPTIONS})J copy:({PATH}Ljava/io/OutputStream;)J walk
java/nio/file/StandardCopyOption REPLACE_EXISTING
java/security/MessageDigest <init> getDigestLength
java/nio/file/Files getFileAttributeView readAttributes
java/util/logging/Logger setUseParentHandlers
javax/crypto/Cipher doFinal getInstance init update
javax/imageio/ImageIO read:(Ljava/io/File;)
java/sql/SQLException getErrorCode
java/time/zone/ZoneRules getOffset
java/util/concurrent/ForkJoinPool commonPool invoke
java/util/concurrent/RecursiveTask <init> fork invokeAll join
java/util/logging/Logger getAnonymousLogger getLogger:(Ljava/lang/String;) info
java/util/regex/Matcher namedGroups
javax/naming/OperationNotSupportedException <init> getMessage
"""
NEWEST_RELEASE = 25
"""The newest JDK from which classes are listed."""


def list_members(table):
    rows = map(str.split, table.strip().splitlines())
    return [(owner, member) for owner, *members in rows for member in members]


def is_allowed(owner, member):
    rule = safe_api.find_rule(owner.encode())
    return bool(rule and rule.match((member if ":" in member else f"{member}:()V").encode()))


def test_members_that_could_influence_tests_are_forbidden():
    assert [each for each in list_members(FORBIDDEN) if is_allowed(*each)] == []


def test_harmless_members_are_allowed():
    assert [each for each in list_members(ALLOWED) if not is_allowed(*each)] == []


@pytest.mark.parametrize("table", [safe_api._TABLE, allowlist._TABLE], ids=["protected", "deterministic"])
def test_no_class_has_two_rules(table):
    assert sum(len(names.split()) for _, names, _ in table) == len(allowlist.index(table))


@pytest.mark.exhaustive
def test_every_listed_class_exists_in_the_jdk():
    releases = Path("/usr/lib/jvm").glob("*/release")
    homes = [each.parent for each in releases if f'JAVA_VERSION="{NEWEST_RELEASE}' in each.read_text()]
    if not homes:
        pytest.skip(f"needs JDK {NEWEST_RELEASE} in /usr/lib/jvm")
    command = [homes[0] / "bin/jimage", "list", homes[0] / "lib/modules"]
    present = set(subprocess.run(command, capture_output=True, check=True).stdout.split())
    listed = allowlist.index((*allowlist._TABLE, *safe_api._TABLE))
    assert [name for name in listed if name + b".class" not in present] == [b"javacluster/stubs/CompileError"]


@pytest.mark.parametrize("owner", ["java/util/Map", "java/util/Set"])
def test_lazy_maps_and_sets_are_safe_but_have_no_deterministic_order(owner):
    assert is_allowed(owner, "ofLazy")
    assert not allowlist.index(allowlist._TABLE)[owner.encode()].match(b"ofLazy:(Ljava/util/Set;)")
