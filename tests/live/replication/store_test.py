#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A Region with its rows in PostgreSQL, against real servers: failovers, spares, a full disk, and what is refused.

No acknowledged write may be missing, and no former owner may answer with an old item. Stalls and take-over times are
printed beside their goals, and never asserted. Most cases wait for the engine's timers, so they run side by side.
With TIDEMARK_STORE_ROUNDS=N they run one after the other, at full load, and each fault happens N times."""

import concurrent.futures
import json
import os
import secrets
import shutil
import signal
import subprocess
import time
import unittest

from lib import postgresql
from lib import warden
from lib.cluster import ApiError, Unknown, authorization, item, main, wait_until
from lib.postgresql import Servers
from lib.store_case import NEEDS_A_PERSON, Case, SideBySide, large_tls_records, pgbouncer
from lib.store_clients import TABLE, Readers, Register, Writers
from lib.supervised import START_AGAIN

LONG = "TIDEMARK_STORE_ROUNDS" in os.environ
ROUNDS = int(os.environ.get("TIDEMARK_STORE_ROUNDS", "1"))
WRITERS, WRITES, PAUSE = (16, 1000, 0) if LONG else (16, 20, 0.1)
WAITING = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


def interrupt_commit(servers, function):
    """Waits for a commit that waits for a standby, and cancels or terminates it."""
    wait_until("a commit waits for a standby", lambda: servers.psql(f"SELECT {function}(pid) {WAITING}"), poll=0.1)


class Failover(Case):
    def test_killed_primary(self):
        servers = self.servers(standbys=2)
        region = self.serving(servers.url())
        for _ in range(ROUNDS):
            old = servers.primary
            with Writers(region, WRITERS, PAUSE) as writers:
                writers.wait_for(WRITES)
                began = time.monotonic()
                old.kill()
                servers.promote()
                promotion = time.monotonic() - began
                writers.wait_for(WRITES)
            self.assertEqual(region.status()["store"]["server"], servers.primary.address)
            self.tell(f"{writers.check(region)}; writes stalled {writers.longest_stall():.2f} s, and the promotion "
                      f"took {promotion:.2f} s (goal: at most 1 s more)")
            if LONG:
                servers.rejoin(old)

    def test_hung_primary_that_comes_back(self):
        servers = self.servers(standbys=2)
        region = self.serving(servers.url())
        for _ in range(ROUNDS):
            old = servers.primary
            with Writers(region, WRITERS, PAUSE) as writers:
                writers.wait_for(WRITES)
                old.hang()
                servers.promote()
                writers.wait_for(WRITES)
            old.resume()
            self.assertEqual(old.psql("SELECT pg_is_in_recovery()"), "f", "both servers take writes")
            self.tell(f"{writers.check(region)}; writes stalled {writers.longest_stall():.1f} s (goal: at most 10 s)")
            self.assertEqual(region.status()["store"]["server"], servers.primary.address)
            if LONG:
                servers.rejoin(old)

    def test_interrupted_commits_and_then_a_lost_primary(self):
        """The standbys are down meanwhile, so a commit whose wait was ended exists on the primary only."""
        servers = self.servers(standbys=2)
        region = self.serving(servers.url())
        for _ in range(ROUNDS):
            old = servers.primary
            with Writers(region, WRITERS, PAUSE) as writers:
                for _ in range(5 if LONG else 1):
                    writers.wait_for(WRITES // 5)
                    exits = len(region.exits)
                    servers.psql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                                 "WHERE backend_type = 'client backend' AND pid <> pg_backend_pid() "
                                 "ORDER BY random() LIMIT 2")  # one of the seven is noticed only when it is used
                    wait_until("the Region has ended", lambda: len(region.exits) > exits)
                writers.wait_for(WRITES)
                for standby in servers.standbys:
                    standby.kill()
                wait_until("a group waits", lambda: servers.psql(f"SELECT pid {WAITING}"))
                self.assertTrue(region.client().scan(TABLE), "reads go on")
                for function in ("pg_cancel_backend", "pg_cancel_backend", "pg_terminate_backend"):
                    interrupt_commit(servers, function)
                old.kill()
                postgresql.side_by_side(postgresql.Server.start, servers.standbys)
                servers.promote()
                writers.wait_for(WRITES)
            self.tell(writers.check(region))
            if LONG:
                servers.rejoin(old)

    def test_server_that_lacks_acknowledged_groups(self):
        servers = self.servers()
        server, backup = servers.primary, os.path.join(servers.directory, "backup")
        region = self.serving(servers.url())
        relaxed = self.serving(servers.url(), "--durability", "os", name="eu-west-1")
        for each in (region, relaxed):
            each.client().put(TABLE, pk="before")
        postgresql.run(f"{postgresql.PROGRAMS}/pg_basebackup", "--no-sync", "--checkpoint=fast", "-d", server.url(),
                       "-D", backup)
        for each in (region, relaxed):
            each.client().put(TABLE, pk="after")
            each.kill()
        server.kill()
        shutil.rmtree(server.data)
        os.rename(backup, server.data)
        server.start()
        for _ in range(2):  # the first refusal must not have raised the number
            self.refused(region, "acknowledged")
        self.assertEqual(relaxed.start().client().scan(TABLE), [item(pk="before")], "`os` promises less")
        os.remove(os.path.join(region.data, "GROUPS"))
        self.assertEqual(region.start().client().scan(TABLE), [item(pk="before")])


class Owners(Case):
    def spare(self, url):
        """Returns when it has found that another process has the rows."""
        spare = self.region(url).launch()
        wait_until("the spare waits", lambda: "spare" in spare.log())
        return spare

    def test_spare_after_a_kill(self):
        owner = self.serving(self.shared.url())
        for _ in range(ROUNDS):
            spare = self.spare(self.shared.url())
            with Writers(owner, WRITERS, PAUSE) as writers:
                writers.wait_for(WRITES)
                self.assertFalse(spare.ready.is_set())
                began = time.monotonic()
                owner.kill()
            spare.wait_ready().client().put(TABLE, pk="first")
            took = time.monotonic() - began
            self.tell(f"{writers.check(spare)}; the spare served after {took:.1f} s (goal: 6 s)")
            owner = spare

    def test_spare_after_a_pause(self):
        """The reads wait in the old owner's sockets when it wakes up, and the old item is in its cache."""
        owner, register = self.serving(self.shared.url(), again=False), Register()
        for _ in range(ROUNDS):
            register.raise_at(owner)  # a write puts the item into the cache
            spare = self.spare(self.shared.url())
            clients = [owner.client() for _ in range(48)]
            self.assertEqual({register.read(client) for client in clients}, {register.acknowledged})
            began = time.monotonic()
            owner.pause()
            register.raise_at(spare.wait_ready())
            took = time.monotonic() - began
            for client in clients:
                client.connection.request("POST", "/", json.dumps(Register.REQUEST), {
                    "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": "DynamoDB_20120810.GetItem",
                    "Authorization": authorization(owner.name)})
            owner.resume()
            for client in clients:
                with self.assertRaises(ConnectionError):
                    client.connection.getresponse()
            self.assertEqual(owner.wait_ended(), START_AGAIN)
            self.tell(f"0 of {len(clients)} reads answered; the spare served after {took:.1f} s (goal: 11 s)")
            spare.kill()
            owner = spare.start(again=False)

    def test_spare_on_a_standby_while_the_old_owner_lives(self):
        """The promoted server has no lock, so only the spare's own wait keeps it back.

        The promotion is done before the hang, and the spare does not ask the hung server. Either could use up the old
        owner's time, and so hide a spare that does not wait."""
        servers, register = self.servers(standbys=2), Register()
        owner = self.serving(servers.url(), again=False)
        for _ in range(ROUNDS):
            register.raise_at(owner)  # a write puts the item into the cache
            old = servers.primary
            with Readers(owner, register, 4, PAUSE / 2) as readers:
                wait_until("the owner answers", lambda: readers.answers)
                servers.promote()
                old.hang()
                spare = self.region(servers.primary.url()).start()
                register.raise_at(spare)
                self.assertEqual(owner.wait_ended(), START_AGAIN)
            self.assertEqual(readers.old, [])
            self.tell(f"0 of {len(readers.answers):,} reads were old")
            if LONG:
                servers.rejoin(old)
                spare.kill()
                owner = spare.start(again=False)

    def test_late_group_changes_nothing(self):
        owner = self.serving(self.shared.url(), again=False)
        self.shared.psql(f"UPDATE {self.schema}.groups SET done = done + 2")  # as another process's opening does
        with self.assertRaises(Unknown):
            owner.client().put(TABLE, pk="late")
        self.assertEqual(owner.wait_ended(), START_AGAIN)
        self.assertEqual(owner.start().client().scan(TABLE), [])

    def test_sigterm_ends_a_spare(self):
        owner = self.serving(self.shared.url())
        spare = self.spare(self.shared.url())
        self.assertEqual(spare.end(signal.SIGTERM), 0)
        owner.client().put(TABLE, pk="still")
        self.assertEqual((owner.end(signal.SIGTERM), owner.exits), (0, [0]))

    def test_sigterm_while_a_group_waits_for_a_standby(self):
        servers = self.servers(standbys=1)
        owner = self.serving(servers.url(), "--set", "drain-ms=100")
        servers.standbys[0].kill()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            write = pool.submit(owner.client().put, TABLE, pk="waits")
            wait_until("a group waits", lambda: servers.psql(f"SELECT pid {WAITING}"))
            self.assertEqual(owner.end(signal.SIGTERM), 0)
            self.assertIsInstance(write.exception(), Unknown)


class Disks(Case):
    def with_small_disk(self):
        """A server whose new tables go to a tmpfs of 3 MiB, which only its own processes see."""
        servers = Servers()
        disk = os.path.join(servers.directory, "disk")
        os.mkdir(disk)
        if owner := postgresql.unprivileged():
            unshare, options = ("unshare", "--mount"), f",uid={owner['user']}"
            then = ("setpriv", f"--reuid={owner['user']}", f"--regid={owner['group']}", "--clear-groups")
        else:
            unshare, options, then = ("unshare", "--map-current-user", "--keep-caps", "--mount"), "", ()
        servers.primary.wrapper = (
            *unshare, "sh", "-c", f'mount -t tmpfs -o size=3m,mode=700{options} tmpfs "$0" && exec "$@"', disk, *then)
        tried = subprocess.run([*servers.primary.wrapper, "true"], capture_output=True, text=True, check=False)
        if tried.returncode:
            self.skipTest(f"no file system can be mounted here: {tried.stderr.strip()}")
        self.enterContext(servers).psql(f"CREATE TABLESPACE small LOCATION '{disk}'",
                                        f"ALTER ROLE {postgresql.USER} SET default_tablespace = small")
        return servers

    def test_full_disk(self):
        servers = self.with_small_disk()
        servers.psql("CREATE TABLE ballast AS SELECT repeat('x', 1000) FROM generate_series(1, 1800)",
                     f"ALTER ROLE {postgresql.USER} SET exit_on_error = on")  # must not apply to the Region
        region = self.serving(servers.url())
        with Writers(region, WRITERS, PAUSE, pad_bytes=1000 if LONG else 10_000) as writers:
            wait_until("writes are refused", lambda: len(writers.refused) >= WRITES or region.exits)
            self.assertTrue(region.client().get(TABLE, pk=writers.acknowledged[0]), "reads go on")
            servers.psql("DROP TABLE ballast")
            writers.wait_for(200 if LONG else 20)
        self.assertEqual(region.exits, [], region.log())
        self.tell(f"{writers.check(region)}; 0 of {len(writers.refused):,} refused writes took effect")

    def test_damaged_page(self):
        servers = self.servers()
        region = self.serving(servers.url())
        images = [item(pk=str(n), pad=f"pad-{n}-" + secrets.token_hex(500)) for n in range(50)]
        for image in images:
            region.client().call("PutItem", TableName=TABLE, Item=image)
        region.kill()
        # The first page has the rows that a start reads. This item lies on a page that has only items.
        path = servers.psql(f"SELECT pg_relation_filepath(tableoid) FROM {self.schema}.rows "
                            "WHERE position('pad-25-' IN v) > 0")
        servers.primary.stop()
        with open(os.path.join(servers.primary.data, path), "r+b") as file:
            file.seek(file.read().index(b"pad-25-"))
            file.write(b"damage")
        servers.primary.start()
        client = region.start(again=False).client()
        for read in (lambda: client.get(TABLE, pk="25"), lambda: client.scan(TABLE)):
            with self.assertRaisesRegex(ApiError, "500 .*(damaged|checksum)"):
                read()
        self.assertEqual(client.get(TABLE, pk="49"), images[49])
        client.put(TABLE, pk="new")


class Rows(Case):
    """The same requests go to LevelDB, whose answers are the right ones."""

    def setUp(self):
        super().setUp()
        self.clients = [self.serving(url, "--set", "item-cache-bytes-max=0", sort=True).client()
                        for url in (None, self.shared.url())]

    def both(self, operation, **members):
        expected, found = (list(client.pages(operation, TableName=TABLE, **members)) for client in self.clients)
        self.assertTrue(found == expected, f"{operation} differs: {str(members)[:200]}")
        return found

    def query(self, pk, condition="", forward=True, limit=1000, **values):
        return self.both("Query", KeyConditionExpression="pk = :pk" + condition, ScanIndexForward=forward, Limit=limit,
                         ExpressionAttributeValues={f":{name}": v for name, v in item(pk=pk, **values).items()})

    def test_long_keys_that_share_their_beginning(self):
        """The index has a key's first 2,500 bytes. Some sort keys end around that byte, the others far behind it."""
        pk = "p" * 2048
        keys = ["s" * length for length in range(425, 450)] + ["s" * 1000 + tail for tail in "qwertyuiop"]
        for number, sk in enumerate(keys * 2):
            self.both("PutItem", Item=item(pk=pk, sk=sk, n=number), ReturnValues="ALL_OLD")
        self.assertLessEqual({"0", "1", "2"}, set(self.shared.psql(
            f"SELECT length(rest) FROM {self.schema}.rows WHERE length(k) = 2500").split()))
        for sk in keys[::3]:
            self.both("DeleteItem", Key=item(pk=pk, sk=sk))
        for sk in keys:
            self.both("GetItem", Key=item(pk=pk, sk=sk))
        for forward in (True, False):
            pages = self.query(pk, forward=forward, limit=2)
            self.assertEqual([image["sk"]["S"] for page in pages for image in page["Items"]],
                             sorted(set(keys) - set(keys[::3]), reverse=not forward))
            self.query(pk, " AND sk BETWEEN :a AND :b", forward, 3, a="s" * 1000 + "i", b="s" * 1000 + "t")
            self.query(pk, " AND sk < :a", forward, 3, a="s" * 1000 + "p")
        self.both("Scan", Limit=4)

    def test_pages_of_large_items(self):
        for n in range(8):
            self.both("PutItem", Item=item(pk="p", sk=str(n), pad=secrets.token_hex(195_000)))
        for pages in (self.query("p"), self.query("p", forward=False), self.both("Scan")):
            self.assertEqual([page["Count"] for page in pages], [3, 3, 2])


class Access(Case):
    OTHER_SETTINGS = {
        "search_path": "pg_catalog", "statement_timeout": "1", "lock_timeout": "1", "idle_session_timeout": "300",
        "idle_in_transaction_session_timeout": "1", "default_transaction_isolation": "serializable",
        "default_transaction_read_only": "on", "default_transaction_deferrable": "on", "synchronous_commit": "off",
        "client_min_messages": "error", "bytea_output": "escape", "client_encoding": "SJIS", "array_nulls": "off",
        "standard_conforming_strings": "off", "enable_indexscan": "off", "plan_cache_mode": "force_custom_plan"}

    def test_each_host_has_a_name_or_an_address(self):
        servers = self.servers(standbys=1)
        ports = ",".join(str(each.port) for each in servers.all)
        for name, hosts in (("us-east-1", "host=127.0.0.1,&hostaddr=,127.0.0.1"),
                            ("eu-west-1", "host=,127.0.0.1&hostaddr=127.0.0.1,")):
            region = self.serving(f"postgresql://{postgresql.USER}@/{postgresql.DATABASE}?{hosts}&port={ports}"
                                  "&application_name=it%27s%20a%5C", again=False, name=name)
            region.client().put(TABLE, pk=hosts)
            self.assertIn("it's a\\", servers.psql("SELECT application_name FROM pg_stat_activity"))

    def test_role_with_other_settings_and_no_superuser_rights(self):
        servers = self.servers(standbys=1)
        servers.psql("CREATE ROLE odd LOGIN", "GRANT CREATE ON DATABASE postgres TO odd",
                     *(f"ALTER ROLE odd SET {name} = '{value}'" for name, value in self.OTHER_SETTINGS.items()))
        region = self.serving(servers.url("odd"), again=False)
        with Writers(region, WRITERS, PAUSE) as writers:
            writers.wait_for(WRITES)
        wait_until("a connection has been idle for a second", lambda: servers.psql(
            "SELECT pid FROM pg_stat_activity WHERE usename = 'odd' AND state_change < now() - interval '1 s'"),
            poll=0.3)
        self.assertTrue(region.client().scan(TABLE))
        servers.standbys[0].kill()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            write = pool.submit(region.client().put, TABLE, pk="on the primary only")
            interrupt_commit(servers, "pg_cancel_backend")
            self.assertIsInstance(write.exception(), Unknown)
        self.assertEqual(region.wait_ended(), START_AGAIN)
        servers.standbys[0].start()
        self.tell(writers.check(region))

    def test_role_that_may_not_create_the_schema(self):
        self.refused(self.region(self.shared.url("powerless")), "permission denied")

    def test_server_without_a_free_connection(self):
        """Unlike a wrong password, that passes by itself. A spare must not end for good because of it.
        The server speaks German, for which a locale needs only the name."""
        servers = Servers(settings={"lc_messages": "de_DE.utf8"})
        os.symlink("/usr/lib/locale/C.utf8", os.path.join(servers.directory, "de_DE.utf8"))
        servers.primary.variables = {"LOCPATH": servers.directory}
        self.enterContext(servers).psql("CREATE ROLE crowded LOGIN CONNECTION LIMIT 0",
                                        "GRANT CREATE ON DATABASE postgres TO crowded")
        region = self.region(servers.url("crowded")).launch()
        wait_until("it was refused for a while",
                   lambda: region.exits or servers.primary.log().count("crowded") > 40, poll=0.2)
        self.assertNotIn(NEEDS_A_PERSON, region.exits, region.log())
        servers.psql("ALTER ROLE crowded CONNECTION LIMIT -1")
        region.wait_ready().client().create(TABLE)

    def make_store_as_in_0_5_0(self, servers):
        servers.psql(*(f"ALTER TABLE {self.schema}.{table} REPLICA IDENTITY DEFAULT"
                       for table in ("groups", "rows", "rows_items", "rows_queues", "rows_others")))

    def test_publication_for_all_tables(self):
        servers = self.enterContext(Servers(settings={"wal_level": "logical"}))
        region = self.serving(servers.url(), again=False)
        servers.psql("CREATE PUBLICATION everything FOR ALL TABLES")
        for version in (1, 2):
            region.client().put(TABLE, pk="a", version=version)
        region.end()
        self.make_store_as_in_0_5_0(servers)
        client = region.start(again=False).client()
        self.assertEqual(client.scan(TABLE), [item(pk="a", version=2)])
        client.delete(TABLE, pk="a")
        self.assertEqual(client.scan(TABLE), [])

    def test_older_store_opens_during_a_backup(self):
        """A prepared transaction holds the lock that pg_dump takes."""
        servers = self.enterContext(Servers(settings={"max_prepared_transactions": 1}))
        region = self.serving(servers.url(), again=False)
        region.end()
        self.make_store_as_in_0_5_0(servers)
        servers.psql(f"BEGIN; LOCK {self.schema}.rows IN ACCESS SHARE MODE; PREPARE TRANSACTION 'backup'")
        region.start(again=False).client().put(TABLE, pk="a")
        self.assertIn("no replica identity", region.log())

    def guarded(self, password, authority="server"):
        path = os.path.join(warden.directory("tidemark-password-"), "passwords")
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            file.write(f"{self.shared.primary.address}:postgres:guarded:{password}\n")
        query = f"sslmode=verify-full&sslrootcert={self.shared.primary.data}/{authority}.crt"
        return self.region(self.shared.url("guarded", query), environment={"PGPASSFILE": path})

    def test_password_file_and_tls(self):
        region = self.guarded("right-secret").start()
        client = region.client()
        image = item(pk="large", pad=secrets.token_hex(150_000))  # many records of TLS
        client.call("PutItem", TableName=client.create(TABLE), Item=image)
        self.assertEqual(client.scan(TABLE), [image])
        self.assertEqual(self.shared.psql("SELECT bool_and(ssl) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) "
                                          "WHERE usename = 'guarded' AND state IS NOT NULL"), "t")
        self.assertNotIn("right-secret", region.log() + json.dumps(region.status()))

    def test_large_tls_records(self):
        """libpq may leave the end of such a record in OpenSSL's buffer, where no poll of the socket finds it."""
        with large_tls_records(self.shared.primary) as url:
            client = self.serving(url).client()
            for n in range(40):
                client.put(TABLE, pk=str(n), pad="x" * 1000)
            self.assertEqual(len(client.scan(TABLE)), 40)

    def test_wrong_password(self):
        region = self.guarded("wrong-secret")
        self.refused(region, "password authentication failed")
        self.assertNotIn("wrong-secret", region.log())

    def test_server_with_another_certificate(self):
        region = self.guarded("right-secret", authority="stranger").launch(again=False)
        self.assertIn(region.wait_ended(), (NEEDS_A_PERSON, START_AGAIN))
        self.assertIn("certificate verify failed", region.log())

    def test_url_with_a_password(self):
        address = self.shared.primary.address
        for url in (f"postgresql://guarded:right-secret@{address}/postgres",
                    f"postgresql://guarded@{address}/postgres?password=right-secret",
                    f"postgresql://guarded@{address}/postgres?pass%77ord=right-secret"):
            region = self.region(url)
            self.refused(region, "password")
            self.assertNotIn("right-secret", region.log())

    def test_longest_name(self):
        self.name = "N-" + "n" * 39
        self.refused(self.region(self.shared.url()), "40")
        self.name = self.name[:40]
        for name in ("ap-northeast-1", "ap-northeast-2"):  # each creates the table, so they share no rows
            schema = self.serving(self.shared.url(), name=name).status()["store"]["schema"]
            self.assertEqual(schema, f"{self.name}_{name.replace('-', '_')}")

    def test_pooler(self):
        for settings in ("pool_mode = session", "pool_mode = transaction\nignore_startup_parameters = options"):
            with pgbouncer(self.shared.primary, settings) as url:
                self.refused(self.region(url), "pooler")


def load_tests(_loader, classes, _pattern):
    """Runs test_wrong_password last and alone: it hashes a password ten times within the Region's wait of 10 s."""
    cases = [case for cases in classes for case in cases]
    alone = [case for case in cases if case.id().endswith(".test_wrong_password")]
    together = SideBySide(case for case in cases if case not in alone)
    return classes if LONG else unittest.TestSuite([together, SideBySide(alone)])


if __name__ == "__main__":
    main()
