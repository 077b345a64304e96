"""Requests to the interfaces of Jobe, Judge0, Piston and SandboxFusion."""
