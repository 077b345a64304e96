"""Prints the positional parameters of the classes and functions of some modules, as JSON.

Run it in a source tree, with that tree as `PYTHONPATH` and the modules as arguments.
"""

import enum
import importlib
import inspect
import json
import sys
from pathlib import Path


def list_positional(function):
    try:
        parameters = inspect.signature(function).parameters.values()
    except ValueError:  # an exception class without a constructor of its own
        return []
    return [parameter.name for parameter in parameters if parameter.kind <= parameter.POSITIONAL_OR_KEYWORD]


def name_publicly(module_name):
    """Return the name under which programs know a module: teaching's are re-exported from `cluster`."""
    return module_name.replace("cluster.teaching.", "cluster.")


def list_signatures(module):
    """Yield each class and method that the module has, and each function that it exports."""
    for name, value in vars(module).items():
        if name.startswith("_") or not getattr(value, "__module__", "").startswith("cluster."):
            continue
        path = f"{name_publicly(module.__name__)}.{name}"
        is_exported = name in getattr(module, "__all__", ())
        is_own = is_exported or name_publicly(value.__module__) == name_publicly(module.__name__)
        if inspect.isfunction(value) and is_exported:
            yield path, is_own, list_positional(value)
        elif inspect.isclass(value) and not issubclass(value, (enum.Enum, type)):
            yield path, is_own, list_positional(value)
            for method_name, method in inspect.getmembers(value, inspect.isroutine):
                if not method_name.startswith("_") and hasattr(method, "__code__"):
                    yield f"{path}.{method_name}", is_own, list_positional(method)


def main():
    signatures = {"own": {}, "imported": {}}
    for name in sys.argv[1:]:
        module = importlib.import_module(name)
        assert Path(module.__file__).resolve().is_relative_to(Path.cwd()), module.__file__
        for dotted_name, is_own, parameters in list_signatures(module):
            signatures["own" if is_own else "imported"][dotted_name] = parameters
    json.dump(signatures, sys.stdout)


if __name__ == "__main__":
    main()
