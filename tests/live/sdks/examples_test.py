#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What the manual says of the current SDKs' retries, errors, TLS and headers, with docs/examples/sdks."""

import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

from lib.cluster import DEADLINE, EUROPE, USA, Cluster, ClusterTest, main
from lib.sdk_examples import (ENVIRONMENT, EXAMPLES, build, call_failed_region, documented_errors, needs_sdks,
                              wait_for_outcome)
from lib.units import lose_writes_of


@needs_sdks
class Examples(ClusterTest):
    regions = (USA, EUROPE)
    options = ("--tls", "auto")

    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.commands = build(cls.folder)
        super().setUpClass()

    def tries(self, verb, flags=(), variables=()):
        """Returns each SDK's most tries in three calls. On a busy machine, a try can time out before it is sent."""
        commands = {name: ["env", *variables, *command] for name, command in self.commands.items()}
        results = call_failed_region(verb, commands, flags, calls=3)
        self.assertNotIn(None, [took for calls in results.values() for _, took in calls], results)
        return {name: max(tries for tries, _ in calls) for name, calls in results.items()}

    def test_default_tries(self):
        self.assertEqual(self.tries("kill"), {"Java": 4, "older Java": 9, "Go": 4, "JavaScript": 4, "boto3": 4})

    def test_only_the_older_java_ignores_aws_max_attempts(self):
        self.assertEqual(self.tries("kill", variables=["AWS_MAX_ATTEMPTS=2"]),
                         {"Java": 2, "older Java": 9, "Go": 2, "JavaScript": 2, "boto3": 2})

    def test_the_manuals_settings_give_up_after_one_try(self):
        for verb in "kill", "pause":
            with self.subTest(verb):
                self.assertEqual(self.tries(verb, ["--fail-fast"]), dict.fromkeys(self.commands, 1))

    def start_at_endpoint(self, names, *flags, **variables):
        """Returns a new cluster, and these SDKs' programs at the endpoint of its Region."""
        cluster, programs = self.enterContext(Cluster([USA])), {}
        cluster.make_global("orders")
        endpoint = "http://" + cluster.status()["regions"][0]["endpoint"]
        for name in names:
            programs[name] = self.enterContext(subprocess.Popen(
                [*self.commands[name], endpoint, USA, *flags], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                env={**ENVIRONMENT, **variables}))
            self.addCleanup(programs[name].kill)
        return cluster, programs

    def test_the_manuals_settings_end_a_call_under_each_fault_with_the_error_of_its_table(self):
        errors = documented_errors()
        del errors["dns.fail"]  # sandbox_test.py checks this row
        cluster, programs = self.start_at_endpoint(errors["process.kill"], "--fail-fast")
        for fault, words in errors.items():
            cluster.command("heal")
            for program in programs.values():
                wait_for_outcome(program, ["written"])
            cluster.command("fault", *fault.split(), f"region={USA}")
            with ThreadPoolExecutor() as pool:
                waits = {name: pool.submit(wait_for_outcome, programs[name], words[name]) for name in programs}
            for name, wait in waits.items():
                with self.subTest(fault, sdk=name):
                    wait.result()

    def test_javas_default_connect_timeout(self):
        cluster, programs = self.start_at_endpoint(["Java"], AWS_MAX_ATTEMPTS="1")
        cluster.command("fault", "client.block", "how=blackhole", f"region={USA}")
        wait_for_outcome(programs["Java"], ["SdkClientException", "ConnectTimeoutException"])

    def test_the_socket_timeout_of_the_guides_ends_a_stalled_call(self):
        cluster = self.enterContext(Cluster([USA]))
        cluster.command("fault", "client.block", "how=stall", f"region={USA}")
        script = (EXAMPLES.parent / "tenants/clients.mjs").read_text()
        script += f"connect('{USA}').listTables().catch((error) => console.log(error.name));"
        self.assertEqual(subprocess.check_output(
            ["node", "--no-warnings", "--input-type=module"], input=script, text=True, cwd=self.folder,
            env={**ENVIRONMENT, "TIDEMARK_ENDPOINT": cluster.endpoint()}, timeout=DEADLINE), "TimeoutError\n")

    def put_by_tls(self, command, variable):
        return subprocess.check_output(
            [*command, self.cluster.endpoint(scheme="https"), USA], input="a\n", text=True, cwd=self.folder,
            env={**ENVIRONMENT, variable: self.cluster.ca_file()}, timeout=5 * DEADLINE)

    def test_each_sdk_can_trust_the_ca(self):
        self.cluster.make_global("orders")
        for name, command in self.commands.items():
            with self.subTest(name):
                if command[0] == "java":
                    self.assertIn("PKIX path building failed", self.put_by_tls(command, "AWS_CA_BUNDLE"))
                    command = [EXAMPLES / "java-with-ca.sh", *command[1:]]
                variable = "NODE_EXTRA_CA_CERTS" if name == "JavaScript" else "AWS_CA_BUNDLE"
                self.assertEqual(self.put_by_tls(command, variable), "written\n")

    def test_java_and_go_name_a_unit_of_work(self):
        for name in "Java", "Go":
            with self.subTest(name):
                self.assertEqual(lose_writes_of(self.cluster, *self.commands[name], input="17\n", env=ENVIRONMENT),
                                 ("written\n", [("17", "order-17", None)]))


if __name__ == "__main__":
    main()
