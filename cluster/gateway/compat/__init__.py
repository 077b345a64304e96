"""Drop-in interfaces: Java programs sent by clients of Jobe, Piston and Judge0 run as jobs of this cluster.

Each system has a module of pure translation (its requests to `Program`s, outcomes to its responses) and one
of endpoints, which `routes.app` routes like all others. All are off unless `gateway.compat.interfaces` names
them.
"""
