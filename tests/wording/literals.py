# SPDX-License-Identifier: Apache-2.0
"""Reads the fixed text of a file: its string literals, cut at each placeholder and at the syntax of regular
expressions. The product's messages and the tests' expectations both take this form, so that they can be compared."""

import ast
import re
from collections.abc import Iterator
from typing import NamedTuple

LIKE_C = (".c", ".h", ".go", ".java", ".js", ".mjs", ".cjs", ".ts")
STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"""//[^\n]*|/\*.*?\*/|^\#include[^\n]*|(?P<strings>{STRING}(?:[\s\\]*{STRING})*)"""
                   r"""|(?P<other>'(?:[^'\\\n]|\\.)*'|`[^`]*`|(?:(?<=\()|(?<=, ))/(?:[^/\\\n]|\\.)+/)""", re.S | re.M)
# printf's conversions; the holes of templates and of notes; classes, repetitions, groups and anchors; figures and
# Regions, which fill most holes
VARIABLE = re.compile(r"%[-+ #\d.*]*(?:hh?|ll?|z)?[a-zA-Z]|%$|\$?\{[-\w,.:! ]*\}|\$\w+|\\[A-Za-z][*+?]*|\[\^?[^\] |]*\]"
                      r"|\.[*+]\??|\(\?[a-z:=!<]+|(?<!\\)[][()|*+?^$<>{}]|\\[][()|*+?^$<>{}]"
                      r"|\b[a-z]{2}-[a-z]+-\d\b|\b\d+(?:\\?\.\d+)?|!-- expect:| --(?=>)")


class Piece(NamedTuple):
    text: str
    path: str
    line: int


def explanations(node: ast.AST, of_test: bool) -> list[ast.expr]:
    """Returns the children in which code speaks to its reader: a docstring, or a test's own message."""
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
        return [node.value]
    if of_test and isinstance(node, ast.Assert) and node.msg:
        return [node.msg]
    if of_test and isinstance(node, ast.Raise) and node.exc:
        return [node.exc]
    if of_test and isinstance(node, ast.Call):
        name = getattr(node.func, "id", getattr(node.func, "attr", ""))
        return node.args[:1] if name in ("wait_until", "subTest") else node.args if name.startswith("skip") else []
    return []


def python_literals(source: str, of_test: bool) -> Iterator[tuple[int, str]]:
    nodes: list[ast.AST] = [ast.parse(source)]
    for node in nodes:
        if isinstance(node, ast.Constant) and isinstance(node.value, (str, bytes)):
            yield node.lineno, node.value if isinstance(node.value, str) else node.value.decode(errors="replace")
        skipped = explanations(node, of_test)
        nodes += [child for child in ast.iter_child_nodes(node) if child not in skipped]


def c_literals(source: str) -> Iterator[tuple[int, str]]:
    line, counted = 1, 0
    for token in TOKEN.finditer(source):
        if token.lastgroup:
            line, counted = line + source.count("\n", counted, token.start()), token.start()
            parts = re.findall(STRING, token[0]) if token.lastgroup == "strings" else [token[0]]
            yield line, "".join(part[1:-1] for part in parts)


def shell_literals(source: str) -> Iterator[tuple[int, str]]:
    for line, text in enumerate(source.split("\n"), 1):
        yield from ((line, string[1:-1]) for string in re.findall(STRING, text))


def paragraphs(source: str) -> Iterator[tuple[int, str]]:
    """Takes a paragraph whole, because printed text wraps anywhere."""
    line = 1
    for paragraph in source.split("\n\n"):
        yield line, paragraph
        line += paragraph.count("\n") + 2


def pieces(path: str, source: str) -> list[Piece]:
    literals = (python_literals(source, path.startswith("tests/")) if path.endswith(".py") else
                shell_literals(source) if path.endswith(".sh") or "." not in path else
                c_literals(source) if path.endswith(LIKE_C) else paragraphs(source))
    return [Piece(text, path, line) for line, literal in literals
            for part in VARIABLE.split(re.sub(r"\\[nts]\+?", " ", literal))
            if (text := " ".join(part.replace("\\", "").replace("%%", "%").split()))]
