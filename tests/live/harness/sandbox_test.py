#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""--sandbox, as an ordinary user: what a program can reach, what reports say, and what is left afterwards."""

import contextlib
import http.client
import json
import os
import shlex
import shutil
import signal
import socket
import sys
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, JAPAN, ROOT, USA, Client, authorization, main, wait_until
from lib.drill import Drill
from lib.runs import HARNESS, PASS
from lib.sandbox import Workplace, guarded, ordinary_user

PROGRAMS = Path(ROOT, "tests/live/programs/sandbox")
CLUSTER = {"regions": [USA, EUROPE], "durability": "os", "tables": ["tables.yaml"]}
HOMES = {"orders": {"rules": [USA], "settle": "1m"}}
SERVICE = shlex.join(guarded(sys.executable, "service.py"))
UP = ("up", "--json", "--port", "0", "--control", "127.0.0.1:0", "--switch", "0", "--config", "cluster.yaml",
      "--instant")
SHORT = "--cluster", "cluster.yaml", "--lose", USA, "--before", "1s", "--for", "6s", "--after", "2s", "--instant"
WRITING = {"until": {"writes": 30}}
HOST = f"dynamodb.{USA}.amazonaws.com"


def port_of(address):
    return int(address.rpartition(":")[2])


def post(address, path, body, headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port_of(address), timeout=DEADLINE)) as connection:
        connection.request("POST", path, body, headers or {})
        return json.load(connection.getresponse())


class Case(unittest.TestCase):
    def setUp(self):
        self.place = Workplace(self)
        self.folder = self.place.folder
        for path in *PROGRAMS.glob("*.py"), Path(ROOT, "docs/examples/shop/tables.yaml"):
            self.place.add(path)
        (self.folder / "cluster.yaml").write_text(json.dumps({**CLUSTER, "homes": HOMES}))

    def up(self, *options, **more):
        self.process = self.place.start(*UP, "--sandbox", "--service", SERVICE, *options, **more)
        lines = []
        while (line := self.process.stdout.readline()) not in ("ready\n", ""):
            lines.append(line)
        self.assertTrue(line, lines)
        self.screen = json.loads(lines[-1])
        self.addCleanup(self.stop)

    def stop(self):
        self.process.terminate()
        output = self.process.communicate(timeout=DEADLINE)[0]
        self.assertIn(self.process.returncode, (0, -signal.SIGKILL), output)

    def inside(self, expression):
        return post(self.screen["service_url"], "/", expression)

    def command(self, *words, codes=(0,)):
        code, output = self.place.run(*words, "--control", self.screen["control"])
        self.assertIn(code, codes, output)
        return output

    def report(self):
        return json.loads(self.command("report", "--json", codes=(0, 3)))

    def write_scenario(self, program, *phases, **more):
        (self.folder / "run.yaml").write_text(json.dumps(
            {"name": "run", "cluster": CLUSTER, "workload": {"exec": program},
             "phases": [{"name": f"phase-{i}", **phase} for i, phase in enumerate(phases)], **more}))

    def listen(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server.settimeout(DEADLINE)
        return server, server.getsockname()[1]


class Network(Case):
    def test_the_names_of_aws_lead_to_the_cluster(self):
        self.up()
        names = [HOST, f"dynamodb-fips.{USA}.api.aws", f"000000000000.ddb.{USA}.amazonaws.com",
                 f"Streams.DynamoDB.{USA}.amazonaws.com"]
        others = [f"kms.{USA}.amazonaws.com", f"a1.route53-recovery-cluster.{EUROPE}.amazonaws.com",
                  "sts.amazonaws.com"]
        on_demand = [f"dynamodb.{JAPAN}.amazonaws.com"]
        addresses = [set(self.inside(f"list(map(socket.gethostbyname, {group}))"))
                     for group in (names, others, on_demand)]
        self.assertEqual([len(group) for group in (*addresses, set.union(*addresses))], [1, 1, 1, 3])
        for name in names + others + on_demand:
            self.assertEqual(self.inside(f"get('https://{name}'), get('http://{name}')"), [200, 200], name)
        self.assertIn(JAPAN, self.command("status"))

    def test_each_way_to_look_a_name_up(self):
        self.up()
        address = self.inside(f"socket.gethostbyname('{HOST}')")
        for family in "AF_INET", "AF_UNSPEC":
            self.assertEqual(self.inside(f"socket.getaddrinfo('{HOST}', 443, socket.{family}, "
                                         "flags=socket.AI_ADDRCONFIG)[0][4]"), [address, 443])
        everywhere = "sorted(each[4] for each in socket.getaddrinfo('localhost', 80, flags={}))"
        self.assertEqual(self.inside(everywhere.format("socket.AI_ADDRCONFIG")), self.inside(everywhere.format(0)))
        self.assertEqual(self.inside(f"lookup_by_tcp('{HOST}', 'example.test', '{HOST}', idle=32)"),
                         [address, None, address])

    def test_clients_that_read_no_variable_trust_the_cluster(self):
        self.up()
        own, *bundles = (self.inside(f"open(os.environ['{name}']).read()")
                         for name in ("SSL_CERT_FILE", "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE"))
        self.assertEqual([own in bundle for bundle in bundles], [True, True])
        code = self.inside(f"curl('https://{HOST}/')")
        if code is None:
            self.skipTest("libcurl is not installed")
        self.assertEqual(code, 0)

    def test_only_tidemark_and_allowed_ports_can_be_reached(self):
        (allowed, allowed_port), (_, other_port) = self.listen(), self.listen()
        self.up("--allow-port", allowed_port, "--dax", USA)
        self.command("reset")
        self.assertEqual(self.inside(f"connect('127.0.0.1', {other_port})"), "ConnectionRefusedError")
        self.assertEqual(self.inside(f"socket.create_connection(('localhost', {allowed_port})).send(b'x')"), 1)
        self.assertEqual(self.enterContext(allowed.accept()[0]).recv(1), b"x")
        for variable, path in ("ENDPOINT", ""), ("ENDPOINT_EU_WEST_1", ""), ("CONTROL", "/v1/health"):
            self.assertEqual(self.inside(f"get(os.environ['TIDEMARK_{variable}'] + '{path}')"), 200)
        self.assertEqual(self.inside("json.load(urllib.request.urlopen(os.environ['TIDEMARK_SERVICE_URL'], b'7'))"), 7)
        self.assertIs(self.inside(f"connect('127.0.0.1', {port_of(self.screen['dax'][0]['url'])})"), True)

    def test_an_allowed_name_leads_to_that_port_of_its_host(self):
        (allowed, allowed_port), (_, other_port) = self.listen(), self.listen()
        (self.folder / "hosts").write_text("127.0.0.1 localhost cache.test other.test\n")
        wrapper = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-ec",
                   'mount --bind hosts /etc/hosts; exec "$@"', "sh"]
        self.up("--allow-port", f"Cache.test:{allowed_port}", "--allow-port", f"absent.test:{other_port}",
                "--allow-port", f"cache.test.:{allowed_port}", wrapper=wrapper)
        self.assertEqual(self.inside(f"socket.create_connection(('cache.test', {allowed_port})).send(b'x')"), 1)
        self.assertEqual(self.enterContext(allowed.accept()[0]).recv(1), b"x")
        for host, port in ("cache.test", other_port), ("other.test", allowed_port), ("localhost", allowed_port):
            self.assertEqual(self.inside(f"connect('{host}', {port})"), "ConnectionRefusedError")

    def test_a_container_engine_is_refused_as_the_program_or_the_service(self):
        self.write_scenario(["sudo", "-E", "/nowhere/podman", "run", "app"], {"for": "1s"})
        for words in (("drill", *SHORT, "--sandbox", "--", "/nowhere/docker", "run", "app"),
                      ("explore", "--sandbox", "--", "/nowhere/docker", "run", "app"),
                      (*UP, "--sandbox", "--service", "touch ran; A=1 exec /nowhere/docker compose up 2>&1 | cat"),
                      ("chaos", "run", "run.yaml", "--sandbox")):
            code, output = self.place.run(*words)
            self.assertEqual(code, 2, output)
            self.assertIn("containers.md", output)
            self.assertFalse((self.folder / "ran").exists())
        for words in ((*UP, "--service", "/nowhere/docker run app"),
                      ("drill", *SHORT, "--no-sandbox", "--", "/nowhere/docker", "run", "app"),
                      ("drill", *SHORT, "--setup", "/nowhere/docker run seed", "--", "true")):
            self.assertRegex(self.place.run(*words)[1], "warning.*containers.md")

    def test_a_trigger_calls_a_function_inside(self):
        _, port = self.listen()  # the same port outside, which never responds
        self.up("--function", f"audit=http://127.0.0.1:{port}/function")
        self.assertIsNone(self.inside(f"serve({port})"))
        with contextlib.closing(Client(USA, port_of(self.screen["endpoint"]))) as client:
            stream = client.call("DescribeTable", TableName="orders")["Table"]["LatestStreamArn"]
        mapping = {"FunctionName": "audit", "EventSourceArn": stream, "StartingPosition": "TRIM_HORIZON"}
        self.assertIn("UUID", post(self.screen["endpoint"], "/2015-03-31/event-source-mappings", json.dumps(mapping),
                                   {"Authorization": authorization(USA).replace("dynamodb", "lambda")}))
        self.inside(f"put('{USA}', 'us#1')")
        wait_until("the function is called", lambda: "us#1" in json.dumps(self.inside("INVOKED")))

    def test_the_program_keeps_its_user_and_gets_no_endpoint(self):
        nowhere = "http://127.0.0.1:1"
        self.up(env={"https_proxy": nowhere, "AWS_ENDPOINT_URL_DYNAMODB": nowhere, "AWS_ENDPOINT_URL_SQS": nowhere,
                     "JAVA_TOOL_OPTIONS": "-Xmx1g"})
        user, directory, variables = self.inside("os.getuid(), os.getcwd(), dict(os.environ)")
        self.assertEqual((user, Path(directory)), (ordinary_user().get("user", os.getuid()), self.folder.resolve()))
        self.assertEqual([name for name in variables if name.startswith(("AWS_ENDPOINT", "https_"))],
                         ["AWS_ENDPOINT_URL_SQS"])
        self.assertEqual(variables["AWS_EC2_METADATA_DISABLED"], "true")
        self.assertRegex(variables["JAVA_TOOL_OPTIONS"], "^-Xmx1g .*trustStore=")

    def test_a_kill_leaves_nothing_and_the_machine_is_unchanged(self):
        def machine():
            paths = map(Path, ("/etc/resolv.conf", "/etc/nsswitch.conf", "/etc/ssl/certs/ca-certificates.crt"))
            return [path.read_bytes() for path in paths if path.exists()]

        def processes(part):
            """Reads this part of each process that works in our folder."""
            found = []
            for process in Path("/proc").glob("[0-9]*"):
                with contextlib.suppress(OSError):
                    if (process / "cwd").readlink() == self.folder.resolve():
                        found.append((process / part).read_text())
            return found

        before = machine()
        self.up()
        self.assertGreaterEqual(sum(self.folder.name in mounts for mounts in processes("mountinfo")), 5)
        self.assertEqual(machine(), before)
        self.process.kill()
        wait_until("no process is left", lambda: not processes("cmdline"))
        self.assertNotIn(self.folder.name, Path("/proc/self/mountinfo").read_text())
        self.assertEqual(machine(), before)

    def test_no_program_runs_where_namespaces_are_forbidden(self):
        wrapper = self.place.without_namespaces()
        self.write_scenario("touch ran", {"for": "1s"}, cluster={**CLUSTER, "sandbox": False})
        for words in (("drill", *SHORT, "--sandbox", "--", "touch", "ran"),
                      ("explore", "--sandbox", "--", "touch", "ran"),
                      (*UP, "--sandbox", "--service", "touch ran"), ("chaos", "run", "run.yaml", "--sandbox")):
            code, output = self.place.run(*words, wrapper=wrapper)
            self.assertIn(code, (1, 2), output)
            self.assertRegex(" ".join(output.split()), "Docker.*seccomp=.*Ubuntu.*apparmor_restrict.*GitHub Actions")
            self.assertIn("sandbox: false", " ".join(output.split()))
            self.assertFalse((self.folder / "ran").exists())

    def test_wrong_options_are_refused(self):
        self.write_scenario("true", {"for": "1s"})
        for options, reason in ((["--sandbox", "--allow-port", "65536"], "from 1 to 65535"),
                                (["--sandbox", "--allow-port", f"{HOST}:443"], HOST),
                                (["--sandbox", "--allow-port", "10.0.0.1:80"], "redis:6379"),
                                (["--sandbox", *(f"--allow-port={5000 + i}" for i in range(65))], "expected")):
            for words in ((*UP, "--service", "true", *options), ("drill", *SHORT, *options, "--", "true"),
                          ("chaos", "run", "run.yaml", *options)):
                code, output = self.place.run(*words)
                self.assertEqual(code, 2, output)
                self.assertIn(reason, output)


class Reports(Case):
    def test_instances_that_all_call_one_region(self):
        self.up("--routing", "ttl=0s")
        self.inside(f"put('{USA}', 'near')")
        notes.none(self.report(), "one_region_called", "cross_region_calls")
        self.command("route", "off", USA)
        self.command("fault", "link.delay", f"from={USA}", f"to={EUROPE}", "direction=both", "delay=150ms")
        self.assertGreaterEqual(self.inside(f"put('{USA}', 'far')"), 0.3)
        self.command("heal")
        self.command("fault", "link.blackhole", f"from={USA}", f"to={EUROPE}")
        self.inside(f"threading.Thread(target=lambda: INVOKED.append(put('{USA}', 'held'))).start()")
        wait_until("the call is held", lambda: notes.one(self.report(), "cross_region_calls")["cut"] == 1)
        self.assertEqual(self.inside("INVOKED"), [])
        self.command("heal")
        wait_until("the call goes on", lambda: self.inside("INVOKED"))
        self.command("fault", "link.cut", f"from={USA}", f"to={EUROPE}")
        self.assertIn(self.inside(f"put('{USA}', 'cut')"), ("RemoteDisconnected", "ConnectionResetError"))
        report = self.report()
        notes.one(report, "cross_region_calls", count=3, cut=2, to=USA)
        notes.one(report, "one_region_called", region=USA, instances=[USA, EUROPE])
        with contextlib.closing(Client(USA, port_of(self.screen["endpoint"]))) as client:
            self.assertCountEqual([item["id"]["S"] for item in client.call("Scan", TableName="orders")["Items"]],
                                  ["near", "far", "held"])
        self.assertIsInstance(self.inside(f"put('{EUROPE}', 'own')"), float)
        notes.none(self.report(), "one_region_called")
        self.command("reset")
        self.command("route", "off", USA)
        self.inside(f"put('{USA}', 'far')")
        notes.one(self.report(), "cross_region_calls", count=1, cut=0)

    def journal(self):
        return [row for row in map(json.loads, self.command("journal", "--json").splitlines())
                if row["type"] == "request" and not row.get("loader")]

    def test_the_journal_tells_who_has_called(self):
        self.up("--routing", "ttl=0s")
        self.inside(f"put('{USA}', 'near')")
        self.command("route", "off", USA)
        self.inside(f"put('{USA}', 'far')")
        with contextlib.closing(Client(USA, port_of(self.screen["endpoint"]))) as client:
            client.put("orders", id="outside")
        self.assertEqual([row.get("caller") for row in self.journal()], [1, 2, 255])
        cached = self.inside(f"socket.gethostbyname('{HOST}')")
        self.command("fault", "dns.fail", f"region={USA}")
        self.assertEqual(self.inside(f"put('{USA}', 'unnamed')"), "gaierror")
        self.inside(f"[socket.socket().connect_ex(('{cached}', 443)) for _ in range(500)]")
        wait_until("a refusal is listed", lambda: self.journal()[-1].get("endpoint") == "refused")
        rows = self.journal()[3:]
        self.assertEqual({(row["endpoint"], row["region"], row["caller"]) for row in rows},
                         {("lookup", USA, 2), ("refused", USA, 2)})
        refusals = [row["start_ns"] for row in rows if row["endpoint"] == "refused"]
        self.assertLessEqual(len(refusals), 2 + (refusals[-1] - refusals[0]) / 10e6)

    def test_a_program_that_gives_up_is_told_of_the_unknown_name(self):
        program = guarded(sys.executable, "-c", "import socket; socket.gethostbyname('db.test')")
        Drill(self.place, *SHORT, "--sandbox", "--", *program).finish(HARNESS)
        self.assertEqual(self.place.run("chaos", "recheck", "out/crash", "--out", "again")[0], 2)
        self.assertIn("db.test", notes.one(notes.of_run(self.folder / "again"), "unknown_names")["names"])

    def test_lookups_that_fail(self):
        self.up("--service", f"{EUROPE}=http://127.0.0.1:{self.listen()[1]}")
        unknown = [f"db.a1.{USA}.rds.amazonaws.com", "db.test"]
        for name in unknown:
            self.assertEqual(self.inside(f"socket.gethostbyname('{name}')"), "gaierror")
        self.inside(f"put('{USA}', 'a')")
        with contextlib.closing(Client(USA, port_of(self.screen["endpoint"]))) as client:
            client.put("orders", id="perhaps of the instance outside")
        self.assertEqual([row.get("caller") for row in self.journal()], [1, None])
        cached = self.inside(f"socket.gethostbyname('{HOST}')")
        self.command("fault", "dns.fail", f"region={USA}")
        self.assertEqual(self.inside(f"connect('{cached}', 443)"), "ConnectionRefusedError")
        self.assertIs(self.inside(f"connect('kms.{USA}.amazonaws.com', 443)"), True)
        notes.one(self.report(), "no_lookup_failed", regions=[USA])
        self.assertEqual(self.inside(f"put('{USA}', 'b')"), "gaierror")
        report = self.report()
        notes.none(report, "no_lookup_failed", "dns_without_sandbox")
        if "." not in os.uname().nodename:  # else glibc asks twice
            notes.one(report, "failed_lookups", count=1)
        notes.one(report, "unknown_names", names=unknown)
        notes.one(report, "outside_sandbox", regions=[EUROPE])
        self.command("heal")
        self.assertIsInstance(self.inside(f"put('{USA}', 'b')"), float)


class Programs(Case):
    def test_failing_over_only_on_timeouts_and_5xx_does_not_pass(self):
        outage = {"for": "8s", "faults": [{"at": "0s", "for": "7s", "do": "dns.fail", "region": USA}]}
        for variant, expected in ("narrow", 4), ("fixed", 0):
            self.write_scenario(guarded(sys.executable, "writer.py", variant), WRITING, outage, homes=HOMES,
                                expect={"failover": "<=5s"})
            code, output = self.place.run("chaos", "run", "run.yaml", "--sandbox", "--out", variant)
            self.assertEqual(code, expected, output)
            self.assertRegex((self.folder / variant / "exec.log").read_text(), r"EndpointConnectionError.*Errno -")
            notes.none(notes.of_run(self.folder / variant), "no_lookup_failed", "unknown_names")

    def test_a_failed_name_needs_a_sandbox(self):
        self.write_scenario("sleep 600", {"for": "1s", "faults": [{"at": "0s", "do": "dns.fail", "region": USA}]})
        self.place.run("chaos", "run", "run.yaml", "--out", "out")
        notes.one(notes.of_run(self.folder / "out"), "dns_without_sandbox", regions=[USA])

    def test_users_see_errors_when_a_service_calls_across_a_cut_link(self):
        users = f"""if True:
            import contextlib, itertools, os, time, urllib.request
            for n in itertools.count():
                with contextlib.suppress(OSError):
                    urllib.request.urlopen(os.environ["TIDEMARK_SERVICE_URL"], b"put('{USA}', '%d')" % n).read()
                time.sleep(0.05)
        """
        cut = {"for": "7s", "faults": [{"at": "0s", "for": "6s", "do": "link.cut", "from": USA, "to": EUROPE}]}
        self.write_scenario(guarded(sys.executable, "-c", users), WRITING, cut,
                            service={"exec": SERVICE, "policy": "nearest"}, expect={"user_outage": "<=1s"})
        code, output = self.place.run("chaos", "run", "run.yaml", "--sandbox", "--out", "out")
        self.assertEqual(code, 4, output)
        self.assertEqual(self.place.run("chaos", "recheck", "out", "--out", "again")[0], 4)
        for report in map(notes.of_run, (self.folder / "out", self.folder / "again")):
            notes.one(report, "one_region_called", region=USA)
            self.assertGreater(notes.one(report, "cross_region_calls", to=USA)["cut"], 0)

    def test_arc_outlives_a_dead_region_at_its_other_endpoints(self):
        self.up("--routing", "ttl=0s")
        self.command("route", "off", USA)
        self.command("region", "kill", USA)
        for region in EUROPE, "us-west-2":
            url = f"https://a1.route53-recovery-cluster.{region}.amazonaws.com/v1"
            client = f"__import__('boto3').client('route53-recovery-cluster', '{region}', endpoint_url='{url}')"
            self.assertEqual(self.inside(f"len({client}.list_routing_controls()['RoutingControls'])"), 2)

    def test_boto3_passes_a_drill(self):
        Drill(self.place, *SHORT, "--sandbox", "--", *guarded(sys.executable, "writer.py", "fixed")).finish(PASS)
        self.assertRegex((self.folder / "out/crash/exec.log").read_text(), "EndpointConnectionError.*refused")

    @unittest.skipUnless(os.path.exists("/usr/bin/aws"), "the AWS CLI is not installed")
    def test_the_cli_passes_a_drill(self):
        script = f"""put() {{ /usr/bin/aws dynamodb put-item --table-name orders --item "$item" --region $1; }}
            while :; do n=$((n + 1)); item='{{"id": {{"S": "us#'$n'"}}}}'; put {USA} || put {EUROPE}; done"""
        Drill(self.place, *SHORT, "--for", "25s", "--sandbox", "--", *guarded("sh", "-c", script),
              env={"AWS_MAX_ATTEMPTS": "1"}).finish(PASS)
        self.assertIn(f'Could not connect to the endpoint URL: "https://{HOST}',
                      (self.folder / "out/crash/exec.log").read_text())

    @unittest.skipUnless(shutil.which("javac"), "Java is not installed")
    def test_a_step_in_java_trusts_the_ca_under_any_path(self):
        (self.folder / "Get.java").write_text("class Get { public static void main(String[] urls) throws Exception {"
                                              "new java.net.URL(urls[0]).openStream().transferTo(System.out); } }")
        self.write_scenario("sleep 600", {"run": guarded("java", "Get.java", f"https://dynamodb.{USA}.api.aws/")})
        out = """it's "a" run"""
        _, output = self.place.run("chaos", "run", "run.yaml", "--sandbox", "--out", out)
        self.assertIn("healthy", (self.folder / out / "step-1.log").read_text(), output)

    def test_a_search_finds_a_repeated_write(self):
        program = """if True:
            import boto3
            table = boto3.resource("dynamodb").Table("orders")
            assert table.update_item(Key={"id": "us#1"}, AttributeUpdates={"n": {"Action": "ADD", "Value": 1}},
                                     ReturnValues="ALL_NEW")["Attributes"]["n"] == 1, "counted twice"
        """
        code, output = self.place.run("explore", "--sandbox", "--config", "cluster.yaml", "--faults", "lost-answer",
                                      "--", *guarded(sys.executable, "-c", program))
        self.assertEqual(code, 1, output)
        self.assertIn("counted twice", output)


if __name__ == "__main__":
    main()
