"""The names under which stored exercises contain the classes of the model.

The names are part of the storage format: a class may be renamed or moved, but its name here stays.
"""

from __future__ import annotations

from collections.abc import Mapping

from cluster.teaching.scoring.model import assignment, files, problem, scheme, settings, style
from cluster.teaching.scoring.points import protection, rubric

STORED_CLASSES: Mapping[str, type] = {
    "assignment.Role": assignment.Role,
    "assignment.FileRole": assignment.FileRole,
    "assignment.SourceFile": assignment.SourceFile,
    "assignment.Call": assignment.Call,
    "assignment.OutputFile": assignment.OutputFile,
    "assignment.Case": assignment.Case,
    "assignment.DataFile": assignment.DataFile,
    "assignment.ProvidedFiles": assignment.ProvidedFiles,
    "assignment.FaultyVersion": assignment.FaultyVersion,
    "assignment.Assignment": assignment.Assignment,
    "assignment.UnitOptions": assignment.UnitOptions,
    "assignment.Environment": assignment.Environment,
    "files.Entry": files.Entry,
    "files.File": files.File,
    "problem.Code": problem.Code,
    "problem.ProblemTest": problem.ProblemTest,
    "problem.Member": problem.Member,
    "problem.Group": problem.Group,
    "problem.Validator": problem.Validator,
    "problem.Requirement": problem.Requirement,
    "problem.JurySolution": problem.JurySolution,
    "problem.Limits": problem.Limits,
    "problem.Problem": problem.ContestProblem,
    "scheme.TestPattern": scheme.TestPattern,
    "scheme.Selection": scheme.Selection,
    "scheme.Launch": scheme.Launch,
    "scheme.Criterion": scheme.Criterion,
    "scheme.Scheme": scheme.Scheme,
    "settings.JavaSettings": settings.JavaSettings,
    "settings.LimitSettings": settings.LimitSettings,
    "settings.CompareSettings": settings.CompareSettings,
    "settings.GroupSettings": settings.GroupSettings,
    "settings.RuleSettings": settings.RuleSettings,
    "settings.FaultySettings": settings.FaultySettings,
    "settings.InlineTest": settings.InlineTest,
    "settings.StyleSettings": settings.StyleSettings,
    "settings.Settings": settings.Settings,
    "style.StyleRun": style.StyleRun,
    "style.Style": style.Style,
    "protection.Policy": protection.Policy,
    "rubric.TestId": rubric.TestId,
    "rubric.Item": rubric.Item,
    "rubric.Group": rubric.Group,
    "rubric.Rubric": rubric.Rubric,
}
