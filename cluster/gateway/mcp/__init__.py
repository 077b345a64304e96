"""The Model Context Protocol, by which assistants run what they wrote.

`arguments`, `results` and `tools` say what the tools take and respond; they load neither Twisted nor the
protocol's SDK, which `server` loads. `javacluster mcp` serves them on standard input and output, and
`endpoint` at `/mcp` of a gateway.
"""

MISSING = "the protocol's SDK is missing: run `pip install 'mcp>=2.4,<3' 'httpx2>=2.10,<3'`"
"""Advice for hosts without the optional libraries."""
