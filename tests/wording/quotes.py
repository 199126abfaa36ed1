#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Finds the tests that quote the product's messages. It builds and runs nothing, so it takes seconds.

    quotes.py reworded [COMMIT]   names each test that quotes words which have changed since COMMIT (default: HEAD)
    quotes.py list [FILE...]      lists where live tests quote a sentence of the harness
    quotes.py count               prints the rows of allowed.txt

A quote is a piece of a test's text that lines up with a piece of a message: one holds the other, or one ends as the
other begins. README.md says what that can miss."""

import argparse
import bisect
import collections
import functools
import itertools
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from literals import LIKE_C, Piece, pieces

SCHEMAS = "*.schema.json"  # the code makes them, and tests compare them
PRODUCT = "chaos", "conflict", "net", "region", "replicator", "witness", "check", "up", ".ci", f":!{SCHEMAS}"
EXPECTATIONS = "tests", "docs", "README.md", SCHEMAS
TEXT = (*LIKE_C, ".py", ".sh", ".yaml", ".html", ".txt", ".md", ".json", ".xml", ".svg", "check", "up")
NOT_READ = re.compile(r"^tests/(fixtures|fuzz/corpus|wording)/|/README\.md$|package-lock\.json$")
TEST = re.compile(r"[_.]test\.\w+$|Test\.java$")
MANUAL_TEST = "tests/live/harness/manual_test.py"
SEARCH = re.compile(r"assert\w*(In|Regex)|['\"] (not )?in |strstr|\bre\.|[mM]atch|[cC]ontains"
                    r"|includes|with\(|refuse|expect")
HEAD = 8  # two pieces that overlap only in part must share so many characters
RARE = 20  # a single word says nothing if more messages have it
SENTENCE = re.compile(r"(?:(?<![-\w])[A-Za-z']+[,:;.]? ){2}[A-Za-z']+\b")  # three words in a row


class Quote(NamedTuple):
    quoter: Piece
    message: Piece
    start: int  # of the shared text, in the quoter
    offset: int  # the same, in the message
    length: int

    def text(self) -> str:
        return self.message.text[self.offset:self.offset + self.length]

    def survives_in(self, new: Piece) -> bool:
        """A quote that reaches an end of its message may go on beyond that end, so the end must stay."""
        before = "\0" * (self.offset == 0)
        after = "\0" * (self.offset + self.length == len(self.message.text))
        return before + self.text() + after in f"\0{new.text}\0"


def git(*words: str) -> str:
    return subprocess.check_output(["git", *words], text=True, errors="replace")


def is_read(path: str) -> bool:
    return path.endswith(TEXT) and not NOT_READ.search(path)


def files(*places: str) -> list[str]:
    listed = git("ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", *places).split("\0")
    return [path for path in listed if is_read(path) and Path(path).is_file()]


@functools.cache
def read(path: str) -> str:
    return Path(path).read_text(errors="replace")


def pieces_of(paths: Iterable[str]) -> list[Piece]:
    return [piece for path in paths for piece in pieces(path, read(path)) if len(piece.text) >= 4]


def beginnings(guests: list[Piece], hosts: list[Piece]) -> Iterator[tuple[Piece, Piece, int, int]]:
    """Finds each guest that begins inside a host, and agrees with it until either ends. Yields the guest, the host,
    the place in the host, and the length."""
    lowered = [host.text.lower() for host in hosts]
    joined = "\0".join(lowered)
    starts = list(itertools.accumulate((len(text) + 1 for text in lowered), initial=0))
    for guest in guests:
        text, at = guest.text.lower(), -1
        while (at := joined.find(text[:HEAD], at + 1)) >= 0:
            index = bisect.bisect(starts, at) - 1
            length = min(len(text), starts[index + 1] - 1 - at)
            if joined.startswith(text[:length], at):
                yield guest, hosts[index], at - starts[index], length


def find_quotes(quoters: list[Piece], messages: list[Piece]) -> set[Quote]:
    return ({Quote(quoter, message, 0, at, length) for quoter, message, at, length in beginnings(quoters, messages)} |
            {Quote(quoter, message, at, 0, length) for message, quoter, at, length in beginnings(messages, quoters)})


# ---- which tests a rewording breaks

def changed_pieces(commit: str) -> tuple[list[Piece], list[Piece]]:
    """Returns the pieces that the product has lost since the commit, and those that it has gained."""
    lost, gained = [], []
    changes = git("diff", "--name-status", "--no-renames", "-z", commit, "--", *PRODUCT).split("\0")
    for change, path in zip(changes[::2], changes[1::2]):
        if is_read(path) and not TEST.search(path):
            old = pieces(path, git("show", f"{commit}:{path}")) if change != "A" else []
            new = pieces(path, read(path)) if change != "D" else []
            balance = collections.Counter(piece.text for piece in new)
            balance.subtract(piece.text for piece in old)
            lost += [piece for piece in old if balance[piece.text] < 0 and len(piece.text) >= 4]
            gained += [piece for piece in new if balance[piece.text] > 0]
    untracked = git("ls-files", "-z", "--others", "--exclude-standard", "--", *PRODUCT).split("\0")
    return lost, gained + pieces_of(filter(is_read, untracked))


def is_manual_prose(piece: Piece) -> bool:
    """Of the manual, tests read the examples with their marks, and the lists and tables that the code makes."""
    lines = read(piece.path).split("\n")
    in_block = sum(line.startswith("```") for line in lines[:piece.line - 1]) % 2
    return piece.path.endswith(".md") and not in_block and not re.match(r"```|<!--|- `|\|", lines[piece.line - 1])


def has_words(quote: Quote) -> bool:
    """Counts only words that begin within the quote, or `ms of` would quote `items of`."""
    words = re.finditer(r"[^\W\d]{2,}", quote.message.text)
    inside = [word for word in words if quote.offset <= word.start() < quote.offset + quote.length]
    return " " in quote.text() and len(inside) > 1


def is_expectation(quote: Quote, others: list[Quote]) -> bool:
    """Tells a quote from a name and from data, which share a word by chance. `others` are the quotes of today's
    messages in the same text."""
    if is_manual_prose(quote.quoter) or any(  # a longer quote shows that another message is meant
            other.length > quote.length and 0 <= quote.start - other.start <= other.length - quote.length
            for other in others):
        return False
    line = read(quote.quoter.path).split("\n")[quote.quoter.line - 1]
    is_rare = sum(other.length == quote.length for other in others) <= RARE
    return (has_words(quote) or (quote.length == len(quote.quoter.text) and is_rare and bool(SEARCH.search(line))) or
            any(has_words(other) and other.message.path == quote.message.path for other in others))


def broken_quotes(commit: str) -> list[Quote]:
    lost, gained = changed_pieces(commit)
    if not lost:
        return []
    quoters = pieces_of([*files(*EXPECTATIONS), *filter(TEST.search, files(*PRODUCT))])
    broken = [quote for quote in find_quotes(quoters, lost) if not any(map(quote.survives_in, gained))]
    unchanged = set(pieces_of(path for path in files(*PRODUCT) if not TEST.search(path))) - set(gained)
    others = collections.defaultdict(list)
    for other in find_quotes(list({quote.quoter for quote in broken}), list(unchanged)):
        others[other.quoter].append(other)
    return [quote for quote in broken if is_expectation(quote, others[quote.quoter])]


@functools.cache
def tests_with(*texts: str) -> list[str]:
    return [path for path in files("tests") if TEST.search(path) and any(text in read(path) for text in texts)]


def tests_of(place: Piece) -> list[str]:
    """Names the test that has this piece, or else the tests that name its file or its folder."""
    path = Path(place.path)
    if TEST.search(place.path):
        before = "\n".join(read(place.path).split("\n")[:place.line])
        functions = re.findall(r"^(?:(?:    )?def|static [\w *]+?|func) \*?(\w+)\(", before, re.M)
        return [" ".join([place.path, *functions[-1:]])]
    imports = (f"lib.{path.stem} ", f"lib import {path.stem}") if path.suffix == ".py" else ()
    users = tests_with(path.name, *imports)
    return [*users, MANUAL_TEST] if path.suffix == ".md" else users or tests_with(f"{path.parent}/") or [place.path]


def name_broken_tests(commit: str) -> int:
    by_test = collections.defaultdict(set)
    for quote in broken_quotes(commit):
        for test in tests_of(quote.quoter):
            by_test[test].add(f"    {quote.quoter.path}:{quote.quoter.line} has '{quote.text()}' "
                              f"of {quote.message.path}")
    for test, lines in sorted(by_test.items()):
        print(test, *sorted(lines), sep="\n")
    print(f"Tests that quote words which have changed since {commit}: {len(by_test)}")
    return int(bool(by_test))


# ---- the sentences that live tests still quote

def quoted_sentences(paths: list[str]) -> dict[tuple[str, int], str]:
    """Maps a file and a line to its quote. Leaves out AWS's own texts, which tests must pin."""
    def sentences(places: Iterable[str]) -> list[Piece]:
        return [piece for piece in pieces_of(places) if SENTENCE.search(piece.text)]

    harness = sentences(path for path in files("chaos") if path.endswith((".c", ".h")) and "/aws/" not in path)
    quoters = sentences(path for path in paths or files("tests/live/*_test.py", "tests/live/lib"))
    return {(quote.quoter.path, quote.quoter.line): quote.text()
            for quote in sorted(find_quotes(quoters, harness), key=lambda quote: (quote.length, quote))
            if SENTENCE.search(quote.text())}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("reworded").add_argument("commit", nargs="?", default="HEAD")
    commands.add_parser("list").add_argument("paths", nargs="*")
    commands.add_parser("count")
    options = parser.parse_args()
    if options.command == "reworded":
        return name_broken_tests(options.commit)
    if options.command == "list":
        for (path, line), text in sorted(quoted_sentences(options.paths).items()):
            print(f"{path}:{line}: {text}")
    else:
        for path, count in sorted(collections.Counter(path for path, _ in quoted_sentences([])).items()):
            print(count, path)
    return 0


if __name__ == "__main__":
    sys.exit(main())
