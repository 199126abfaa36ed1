# SPDX-License-Identifier: Apache-2.0
"""The truth of verdicts/checkpoints_test.py, from the program's ledger and from the items in the Regions.

`Watch` reads every Region after each write and each fault. So it sees each version of an item, what the version was
written over, and which Regions have it. Tidemark's own name of a version only tells equal values apart, and which of
two is the greater. `Truth` applies the definitions of the manual to these facts.

Some facts cannot be seen, and the oracle then allows each possible answer:
- A put and a replicated write reach a Region at once. The put has several possible parents, and each gives a `Truth`.
- A write may have reached a Region without showing there. Each Region has what it `surely` holds, and what `maybe`."""

import itertools
import json
import math
import time
from dataclasses import dataclass, field

from programs.checkpoint_program import APPEND, DELETE, EVENTUAL, FILLING, PUT, SERVING, SET, STRONG, Unknowable, Write

DISK, DOWN, OVERWRITTEN = "lost_with_disk", "region_down", "overwritten"
TRUTHS_MAX = 256
SETTLE_S = 1.5  # no verdict depends on this wait; the oracle only has fewer answers to allow after it


@dataclass(eq=False)
class Version:
    item: tuple
    write: Write  # None for a deletion by TTL
    region: str
    order: str
    label: str
    value: dict  # None for a deletion
    parents: list  # those that it may have been written over; None stands for no item
    copies: int = 1  # tries of one call that were carried out one after the other
    heard_of: set = field(default_factory=set)  # the versions that its Region may have had
    seen: float = field(default_factory=time.monotonic)

    def __repr__(self):
        return f"{self.write.call.name if self.write else 'TTL'}{'' if self.value else ' deleted'}@{self.region}"


def trail(value):
    return [name["S"] for name in value["trail"]["L"]] if value else []


def order(version):
    return version.order if version else ""


@dataclass(eq=False)
class Disk:
    region: str
    shown: dict = field(default_factory=dict)  # the version of each item, at the last look
    surely: set = field(default_factory=set)
    maybe: set = field(default_factory=set)
    tables: dict = field(default_factory=dict)  # SERVING or FILLING
    pending: dict = field(default_factory=dict)  # the writes that wait, by table and receiver
    asked: float = 0  # when the Region was asked for `pending`
    own: set = field(default_factory=set)  # the versions that were made on this disk


class Watch:
    def __init__(self, run):
        self.run = run
        self.disks = {region: Disk(region) for region in run.regions}
        self.lost_disks = []
        self.versions = {}  # by item and order; in a strong table by item and trail
        self.collected = {}  # the deletions whose tombstones are gone

    def state(self, region, table):
        """None if the Region does not have the table."""
        if table not in self.disks[region].tables:
            return None
        return self.run.down.get(region) or self.disks[region].tables[table]

    def serving(self, table):
        return [disk for region, disk in self.disks.items() if self.state(region, table) == SERVING]

    def running(self):
        return [disk for region, disk in self.disks.items() if region not in self.run.down]

    def is_filling(self):
        return any(FILLING in disk.tables.values() for disk in self.running())

    def lose(self, region):
        self.lost_disks.append(self.disks[region])
        self.disks[region] = Disk(region)

    def picture(self):
        return [(dict(disk.shown), dict(disk.tables)) for disk in self.disks.values()]

    def _get(self, region, path):
        status, _, content = self.run.direct(region).http("GET", "/tidemark/" + path)
        assert status == 200, content
        return json.loads(content)

    def _values(self, region, table):
        return {(table, value["pk"]["S"]): value
                for value in self.run.direct(region).call("Scan", TableName=table)["Items"]}

    def look(self):
        self.run.app.overhear()
        ended, self.run.app.ended = self.run.app.ended, []
        self._spread()
        for disk in self.running():
            disk.asked = time.monotonic()
            status = self._get(disk.region, "status")
            behind = {group["table"] for group in status["groups"] if group["standing"] != "full"}
            disk.tables = {table["name"]: SERVING if table["status"] != "CREATING" and table["name"] not in behind
                           else FILLING for table in status["tables"]}
            disk.pending = {(table["name"], pipe["to"]): pipe["pending"]
                            for table in status["tables"] for pipe in table["replication"]}
        known = set(self.versions.values())
        shown = [(disk, read(disk, table, ended)) for state, read in ((SERVING, self._read), (FILLING, self._peek))
                 for disk in self.running() for table in disk.tables if disk.tables[table] == state]
        arrived = {(disk.region, version) for disk, versions in shown for item, version in versions.items()
                   if version is not disk.shown.get(item)}
        for disk, versions in shown:
            disk.shown.update(versions)
            disk.surely.update(versions.values())
            disk.maybe.update(*map(self._possible_line, versions.values()))
        self._account_for(ended, set(self.versions.values()) - known, arrived)
        self._spread()

    def _read(self, disk, table, ended):
        """The versions that the Region shows now."""
        if table == STRONG:
            return {item: self._strong_version(item, value, trail(value))
                    for item, value in self._values(disk.region, table).items()}
        shown = {}
        for row in self._get(disk.region, f"items?table={table}")["items"]:
            item = table, row["key"]["pk"]["S"]
            if (item, row["order"]) not in self.versions:
                origin = next(region for region in self.disks if region in row["version"])
                value = row["digest"] and self._values(disk.region, table).get(item)
                if row["digest"] and not value:
                    raise Unknowable("an item changed while it was read")
                self._add(item, origin, row["order"], row["version"], value, ended)
            shown[item] = self.versions[item, row["order"]]
        for item, last in disk.shown.items():
            if item[0] == table and item not in shown:  # a table without a replica keeps no tombstones
                self.collected[item] = last if not last.value else self._add(
                    item, disk.region, last.order + "+", None, None, ended)
        return {**{item: last for item, last in self.collected.items()
                   if item[0] == table and last in disk.maybe | disk.own}, **shown}

    def _peek(self, disk, table, _):
        """A replica that is being filled takes no request, but it may list the rows that it has so far."""
        rows = json.loads(self.run.direct(disk.region).http("GET", f"/tidemark/items?table={table}")[2])
        places = [((table, row["key"]["pk"]["S"]), row["order"]) for row in rows.get("items", ())]
        return {place[0]: self.versions[place] for place in places if place in self.versions}

    def _write_of(self, name, item):
        return next(write for call in self.run.app.calls if call.name == name
                    for write in call.writes if write.item == item)

    def _strong_version(self, item, value, names):
        if names and (item, *names) not in self.versions:
            write, parent = self._write_of(names[-1], item), self._strong_version(item, value, names[:-1])
            version = Version(item, write, write.call.tries[-1].region, f"{len(names):04}", None,
                              {"trail": {"L": value["trail"]["L"][:len(names)]}}, [parent])
            self.versions[item, *names] = version
            self.run.tell(f"  {'/'.join(item)}: {names}")
            write.versions.append(version)
        return self.versions.get((item, *names))

    def _add(self, item, region, place, label, value, ended):
        """A new version. Its value tells who wrote it, and which of the versions in its Region it can stand on."""
        disk = self.disks[region]
        tries = [(each, write) for each in ended if each.region == region for write in each.done if write.item == item]
        write = self._write_of(trail(value)[-1], item) if value else next(
            (write for _, write in tries if write.kind == DELETE), None)
        copies = len({each.token or each for each, _ in tries}) if value and tries else 1
        last = disk.shown.get(item)
        parents = [last] + [other for other in disk.maybe if other.item == item and order(last) < other.order < place]

        def fits(old):
            if not write or write.kind == DELETE:
                return old and (write or "expires" in old)
            if write.kind == PUT:
                return not old or write.conditional is False
            return trail(old) + [write.call.name] * copies == trail(value)
        parents = [parent for parent in parents if fits(parent and parent.value)]
        if not parents:
            raise Unknowable("a version was replaced before it was seen")
        version = self.versions[item, place] = Version(item, write, region, place, label, value, parents, copies,
                                                       set(disk.maybe))
        for versions in (disk.own, disk.surely, disk.maybe):
            versions.add(version)
        if write:
            write.versions.append(version)
        self.run.tell(f"  {'/'.join(item)}: {version} {label} {trail(value)} over {' or '.join(map(str, parents))}")
        return version

    def _account_for(self, ended, new, arrived):
        """A write that was carried out has a new version, unless it had nothing to do. A delete may also have lost
        its tombstone at once, to a version from a clock that is ahead."""
        for attempt in ended:
            repeats = attempt.token and any(other is not attempt and other.done and other.token == attempt.token and
                                            other.region == attempt.region for other in attempt.call.tries)
            for write in attempt.done:
                if write.item[0] == STRONG or repeats or new.intersection(write.versions):
                    continue
                shown = self.disks[attempt.region].shown.get(write.item)
                raced = (attempt.region, shown) in arrived and (shown.value or attempt.status is None) and \
                    self.run.may_be_ahead(shown)
                if write.kind != DELETE or raced:
                    raise Unknowable("a version was replaced before it was seen")

    def _possible_line(self, version):
        return {version}.union(*(self._possible_line(parent) for parent in version.parents if parent))

    def _spread(self):
        """A Region sends its own writes. Those of others travel only in a strong table, or after a loss."""
        for source, target in 2 * list(itertools.permutations(self.disks.values(), 2)):
            if not self.run.is_open(source.region, target.region):
                continue
            target.maybe.update(
                version for version in source.maybe if target.region in self.run.members(version.item[0]) and
                (version in source.own or version.item[0] == STRONG or self.lost_disks))
            if source.region not in self.run.down:
                target.surely.update(version for version in source.own & target.maybe
                                     if self._has_arrived(version, source, target))

    @staticmethod
    def _has_arrived(version, source, target):
        table = version.item[0]
        return (source.pending.get((table, target.region)) == 0 and target.tables.get(table) == SERVING and
                version.order <= order(target.shown.get(version.item)) and version.seen < source.asked)

    def _is_at_rest(self, slow_links):
        for source, target in itertools.permutations(self.serving(EVENTUAL), 2):
            if self.run.is_open(source.region, target.region) and source.pending.get((EVENTUAL, target.region)) and (
                    slow_links or ("delay", source.region, target.region) not in self.run.faults):
                return False
        return True

    def settle(self, slow_links=True):
        """Lets what can still arrive arrive."""
        end = time.monotonic() + SETTLE_S
        for pause in itertools.count(0.002, 0.004):
            self.look()
            if any(write.acknowledged and not write.versions
                   for call in self.run.app.calls if call.table == STRONG for write in call.writes):
                if time.monotonic() > end:
                    raise Unknowable("no Region shows a write of the strong table yet")
            elif self._is_at_rest(slow_links) or time.monotonic() > end:
                return
            time.sleep(pause)

    def rule_out(self):
        """At rest, a Region does not hold a version that is greater than the one that it shows."""
        for disk in self.running():
            disk.maybe = {version for version in disk.maybe
                          if version.item[0] == STRONG or version.order <= order(disk.shown.get(version.item))}

    def truths(self):
        versions = list(self.versions.values())
        if math.prod(len(version.parents) for version in versions) > TRUTHS_MAX:
            raise Unknowable("too many writes have raced")
        for parents in itertools.product(*(version.parents for version in versions)):
            yield Truth(self, dict(zip(versions, parents)))


@dataclass
class Finding:
    """Something that Tidemark may report. If it is `sure`, Tidemark must report it or say that it does not know."""
    sure: bool
    whys: set = field(default_factory=set)
    late: set = field(default_factory=set)
    stand: set = field(default_factory=set)
    missing: set = field(default_factory=set)


def count(findings):
    """The least and the greatest true number."""
    return sum(finding.sure for finding in findings), len(findings)


class Truth:
    def __init__(self, watch, parent):
        self.watch, self.parent, self.run = watch, parent, watch.run
        self.calls = self.run.app.calls
        self.writes = [write for call in self.calls for write in call.writes]
        self.fates = {write: self._fate(write) for write in self.writes if write.versions}
        self.missing = {write: fate for write, fate in self.fates.items() if fate and write.acknowledged}

    def line(self, version):
        """The version, and those that it descends from."""
        return [version, *self.line(self.parent[version])] if version else []

    def greatest(self, item):
        return max((disk.shown.get(item) for disk in self.watch.serving(item[0])), key=order, default=None)

    def shows(self, disk, write):
        return any(version.write is write for version in self.line(disk.shown.get(write.item)))

    def _fate(self, write):
        """None if the write stands."""
        last = self.greatest(write.item)
        line = self.line(last)
        if any(version.write is write for version in line):
            above = list(itertools.takewhile(lambda version: version.write is not write, line))
            late = [self._overwrites(version, write) for version in above]
            return Finding(True in late, {OVERWRITTEN}, {True}) if True in late or None in late else None
        whys = set().union(*map(self._whys, write.versions))
        if write.item[0] == STRONG:  # a majority has it, if only in its log
            out = len(self.watch.disks) - len(self.watch.serving(STRONG))
            return Finding(out > 1 or len({disk.region for disk in self.watch.lost_disks}) > 1,
                           whys - {OVERWRITTEN} or {DOWN, DISK}, {False})
        expired_too = write.kind == DELETE and any(not version.write for version in line)
        late = any(self._is_late(version, write) for version in self.parent if version.item == write.item)
        return Finding(not expired_too, whys, {False, late})

    @staticmethod
    def _is_late(version, write):
        """Whether its call had ended before the write began, and yet it was made after the write."""
        return bool(version.write and version.write.call.precedes(write.call) and
                    version.seen > write.call.tries[0].began)

    def _overwrites(self, version, write):
        """Whether the version is a late request that destroys the write. None if the write's data had been replaced
        before, or if an update brings a deleted item back."""
        if not self._is_late(version, write):
            return False
        old, kind = self.parent[version], version.write.kind
        if kind in (PUT, DELETE):
            return old.write is write or write.call.name in trail(old.value) or None
        if write.kind == DELETE:
            return None
        setters = [each.write for each in self.line(old) if each.write and each.write.kind != APPEND]
        return kind == SET and write.kind != APPEND and (setters[0] is write or None)

    def _holds(self, disk, version):
        return version in disk.surely or version in self.line(disk.shown.get(version.item))

    def _whys(self, version):
        serving, disks = self.watch.serving(version.item[0]), self.watch.disks.values()
        beaten = any(version in disk.maybe and version.order < order(disk.shown.get(version.item)) and
                     version not in self.line(disk.shown[version.item]) for disk in [*disks, *self.watch.lost_disks])
        possible = {
            OVERWRITTEN: beaten or any(version in disk.maybe for disk in serving),
            DOWN: not any(self._holds(disk, version) for disk in serving) and
            any(version in disk.maybe for disk in disks if disk not in serving),
            DISK: not any(self._holds(disk, version) for disk in disks)}
        return {why for why, is_possible in possible.items() if is_possible}

    def held_by(self, write, why):
        """The Regions that a line must name, and those that it may."""
        serving = {disk.region for disk in self.watch.serving(write.item[0])}
        disks = [disk for disk in self.watch.disks.values()
                 if why != DISK and (disk.region in serving) == (why == OVERWRITTEN)]
        showing = {disk.region for disk in disks if self.shows(disk, write)}
        may = showing if why == OVERWRITTEN else {disk.region for disk in disks if disk.maybe & set(write.versions)}
        late = True in self.fates[write].late
        return showing if len(write.versions) == 1 and not late else set(), may

    def last_disks(self, write):
        """The lost disks that may have had the last copy."""
        found = set()
        for version in write.versions:
            for disk in reversed(self.watch.lost_disks):
                if version in disk.maybe:
                    found.add(disk)
                if version in disk.surely:
                    break
        return found

    def lost_with(self, disk):
        return [Finding(fate.sure and fate.whys == {DISK} and self.last_disks(write) == {disk})
                for write, fate in self.missing.items()
                if DISK in fate.whys and disk in self.last_disks(write)]

    def only_on(self, disk):
        """The versions of global tables, acknowledged or not, that no other disk has."""
        others = self.watch.disks.values()
        return [Finding(version in disk.surely and (version in disk.own or version.item[0] == STRONG) and
                        not any(version in other.maybe for other in others))
                for version in disk.maybe for _ in range(version.copies)
                if len(self.run.tables[version.item[0]]) > 1 and not any(version in other.surely and other.region in
                                                                         self.run.up() for other in others)]

    def now(self, write):
        """A version can be later than the write by its request, by the time of its making, and by its clock."""
        last, later = self.greatest(write.item), {False}
        if last:
            later = {last.seen > version.seen for version in write.versions} | \
                    {last.order > version.order for version in write.versions} | \
                    ({not last.write.call.precedes(write.call)} if last.write else set())
        if last and last.value:
            return {"written_again" if is_later else "older" for is_later in later}
        if any(other.item == write.item and other.kind == DELETE and write.call.precedes(other.call)
               for other in self.writes):
            later.add(True)
        return {"deleted_later" if is_later else "gone" for is_later in later}

    def resurrected(self):
        """A later put or delete ends it. If that write is missing or has no answer, either verdict is true."""
        found = {}
        for write in self.writes:
            if write.kind not in (PUT, DELETE):
                continue
            last = self.greatest(write.item)
            if any(version.write is write for version in self.line(last)):
                found.pop(write.item, None)
            elif write.item in found and (write.acknowledged or any(each.status is None for each in write.call.tries)):
                found[write.item].sure = False
            if write.kind == DELETE and write.acknowledged and not write.versions and last and any(
                    call.name in trail(last.value) and call.precedes(write.call) for call in self.calls):
                found[write.item] = Finding(True)
        return found

    def torn_transactions(self):
        found = {}
        for call in self.calls:
            fates = {write.item: self.fates[write] for write in call.writes if call.transaction and write.versions}
            acknowledged = call.writes[0].acknowledged
            missing = {item for item, fate in fates.items()
                       if fate and fate.sure and (acknowledged or fate.late != {True})}
            missing -= {write.item for write in call.writes if write.kind == DELETE and
                        not getattr(self.greatest(write.item), "value", None)}  # the item is gone all the same
            stand = {item for item, fate in fates.items() if not fate}
            if len(fates) > 1 and len(missing) < len(fates) > len(stand):
                found[call] = Finding(bool(stand and missing), stand=stand, missing=missing)
        return found

    def granted_twice(self):
        found = {}
        granted = [write for write in self.writes if write.conditional is not False]
        for one, other in itertools.combinations(granted, 2):
            pairs = list(itertools.product(one.versions, other.versions)) if one.item == other.item else []
            apart = [(a, b) for a, b in pairs if a not in self.line(b) and b not in self.line(a)]
            if apart:
                found.setdefault(one.item, Finding(False)).sure |= bool(
                    one.conditional and other.conditional and one.acknowledged and other.acknowledged and
                    apart == pairs and
                    not any(a in b.heard_of or b in a.heard_of for a, b in pairs))
        return found

    def lost_tables(self):
        """Their names, each with its possible reasons."""
        found = {}
        for table in self.run.tables:
            states = {self.watch.state(region, table) for region in self.run.regions} - {None}
            if SERVING not in states:
                found[table] = Finding(True, {DOWN, DISK} if states == {FILLING} else {DOWN if states else DISK})
        return found

    def repeated_writes(self):
        """A try of a strong table without an answer may be in a log, and show nowhere yet. Only a trail proves that
        a second try has changed the item on top of the first."""
        return [Finding(any(trail(version.value).count(call.name) > 1
                            for write in call.writes for version in write.versions))
                for call in self.calls
                if any(sum(version.copies for version in write.versions) > 1 for write in call.writes) or
                call.table == STRONG and sum(each.status in (None, 200, 500) for each in call.tries) > 1]
