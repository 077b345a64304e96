"""Queries on the text of Java sources. No file or network access.

| question | module |
| --- | --- |
| What is code, and what does it declare? | `lexer`, `declarations`, `members` |
| Which other sources does it need? | `usage`, `references` |
| Which tests does it have, and how long may they take? | `junit_source`, `timeouts` |
| How does it look without excluded tests? | `deselection` |
| Which files may it open? | `path_texts` and `tested_files`, with the graph of `text_flow` |
| How do statements without a class become a program? | `bare_statements` |
"""
