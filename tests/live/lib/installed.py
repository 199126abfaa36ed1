# SPDX-License-Identifier: Apache-2.0
"""The cases that each kind of installation must pass."""

import subprocess
import tempfile
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, ROOT, USA, Client, Cluster, Unknown, item

# Without the disk-fault library no write fails, and the run does not pass.
FULL_DISK = """
name: full-disk
cluster: {mode: eventual, regions: [us-east-1, eu-west-1]}
workload: {kind: lww-conflict, keys: 10, rate: 100/s, clients_per_region: 2, mix: {write: 1}}
phases:
  - {name: full, for: 1500ms, faults: [{at: 0s, do: disk.full, region: us-east-1}]}
  - {name: heal, do: heal-all, for: 100ms, until: {converged: true, timeout: 60s}}
expect: {rpo_count: 0, error_rate: {us-east-1 write: ">0"}}
"""


class Installed:
    """What every installation must do. For a TestCase that sets these three paths."""

    program: Path  # runs the installed `tidemark`
    prefix: Path
    work: Path  # a folder that the program can write to

    def folder(self):
        folder = Path(tempfile.mkdtemp(dir=self.work))
        folder.chmod(0o777)  # the program may run as another user
        return folder

    def cluster(self, data, **options):
        cluster = Cluster((USA, EUROPE), data=str(data), **options)
        cluster.program = self.program
        return cluster

    def test_a_cluster_serves_its_console_and_survives_a_region(self):
        with self.cluster(self.folder(), witnesses=["us-west-2"]) as cluster:
            console = Client(None, cluster.control_port)
            sources = Path(ROOT, "chaos/control/console")
            for path, name in ("/", "index.html"), ("/console.mjs", "console.mjs"):
                self.assertEqual(console.http("GET", path)[::2], (200, (sources / name).read_bytes()))

            cluster.make_global("orders")
            cluster.client(USA, through_door=True).put("orders", pk="before")
            cluster.wait_converged("orders")
            cluster.command("region", "kill", USA)
            self.assertRaises(Unknown, cluster.client(USA).get, "orders", pk="before")
            cluster.client(EUROPE, through_door=True).put("orders", pk="during")
            cluster.command("region", "restart", USA)
            self.assertEqual(cluster.wait_converged("orders"), [item(pk="before"), item(pk="during")])

    def test_a_disk_fault_reaches_the_region(self):
        folder = self.folder()
        (folder / "full.yaml").write_text(FULL_DISK)
        done = subprocess.run([self.program, "chaos", "run", folder / "full.yaml", "--out", folder / "run"],
                              capture_output=True, text=True, timeout=3 * DEADLINE, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_scenarios_schemas_and_licence_are_installed(self):
        share = self.prefix / "share"
        copies = {Path(ROOT, "LICENSE"): share / "doc/tidemark/copyright"}
        for pattern, folder in ("scenario/shipped/*.yaml", "scenarios"), ("**/*.schema.json", "schemas"):
            copies |= {source: share / "tidemark" / folder / source.name
                       for source in Path(ROOT, "chaos").glob(pattern) if source.parent.name != "chart"}
        copies |= {source: share / "doc/tidemark" / source.relative_to(ROOT)
                   for source in Path(ROOT, "chaos/chart").rglob("*.*")}
        for name in "lose-a-region.yaml", "orders.yaml":  # the second is the released name of the first
            copies[Path(ROOT, "chaos/run/example", name)] = share / "doc/tidemark/chaos/run/example" / name
        for source, copy in copies.items():
            self.assertEqual(copy.read_bytes(), source.read_bytes(), copy)

    def test_the_manual_is_installed_without_the_pages_for_maintainers(self):
        folder = self.prefix / "share/doc/tidemark"
        pages = {str(page.relative_to(folder)) for page in folder.rglob("*.md")}
        self.assertEqual(pages - {str(page.relative_to(ROOT)) for page in Path(ROOT, "docs").rglob("*.md")},
                         {"README.md", "CHANGELOG.md", "chaos/chart/README.md", "chaos/run/example/shop/README.md"})
        self.assertIn("docs/reference/limits.md", pages)

    def test_each_program_has_a_unit(self):
        for program in "tidemark", "tidemark-region", "tidemark-witness":
            unit = self.prefix / f"lib/systemd/system/{program}.service"
            self.assertIn(f"\nExecStart={program} ", unit.read_text())
