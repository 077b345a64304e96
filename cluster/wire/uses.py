"""The search for a program's uses of some APIs, with which code rules are checked."""

from __future__ import annotations

import enum

import msgspec


class UseSearch(msgspec.Struct, frozen=True, omit_defaults=True):
    """The uses that the compiler reports.

    Attributes:
        apis: qualified names of packages, classes, methods and fields, sorted.
        provided: names of the program's sources that its author did not write, sorted.
        check_names: the report has remarks on `apis`.
    """

    apis: tuple[str, ...]
    provided: tuple[str, ...] = ()
    check_names: bool = False


class ApiUse(msgspec.Struct, frozen=True):
    """A place where a program's author named a class or a member.

    Attributes:
        api: the searched name that covers it.
        owner: the class, such as `java.util.ArrayList`.
        member: the method or the field; empty if only the class is named.
        file, line: the place.
    """

    api: str
    owner: str
    member: str
    file: str
    line: int


class ApiRemarkKind(enum.StrEnum):
    """Why a searched name misses uses.

    `unknown`: nothing has this name. `constant`: constants are not reported. `inherited`: a supertype has
    the method too.
    """

    UNKNOWN = "unknown"
    CONSTANT = "constant"
    INHERITED = "inherited"


class ApiRemark(msgspec.Struct, frozen=True):
    """A searched name that misses uses.

    Attributes:
        api: the name.
        general: for `inherited`, the method of the most general supertype.
    """

    api: str
    kind: ApiRemarkKind
    general: str = ""


_FOUND_MAX = 2000


class UseReport(msgspec.Struct, frozen=True):
    """The uses in the code that was compiled; none if the compilation failed.

    Attributes:
        found: at most 2,000 uses. The first of each class and member take precedence.
        complete: `found` has each class and member that is used.
        remarks: on the searched names, with `check_names`.
    """

    found: tuple[ApiUse, ...] = ()
    complete: bool = True
    remarks: tuple[ApiRemark, ...] = ()

    def merge(self, other: UseReport) -> UseReport:
        """Add the uses of another compilation."""
        found = tuple(dict.fromkeys((*self.found, *other.found)))
        first_uses = {(use.api, use.owner, use.member): use for use in reversed(found)}.values()
        if len(found) > _FOUND_MAX:
            found = tuple(dict.fromkeys((*first_uses, *found)))
        is_complete = self.complete and other.complete and len(first_uses) <= _FOUND_MAX
        remarks = tuple(dict.fromkeys(self.remarks + other.remarks))
        return UseReport(found=found[:_FOUND_MAX], complete=is_complete, remarks=remarks)
