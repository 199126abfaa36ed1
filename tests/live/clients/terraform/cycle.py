#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Applies main.tf to a real cluster, plans no change, and destroys it. This is the target `terraform`.

PATH must have the `bin` of an environment with conda-forge's `terraform-provider-aws`, and `opentofu` or `terraform`.
Nothing is downloaded, and the provider gets none of the caller's AWS settings."""

import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import EUROPE, USA, Cluster, main

CONFIGURATION = Path(__file__).with_name("main.tf")
STEP_SECONDS_MAX = 900


class Cycle(unittest.TestCase):
    def setUp(self):
        self.program = shutil.which("tofu") or shutil.which("terraform")
        self.assertTrue(self.program, __doc__)
        providers = sorted(Path(self.program).resolve().parents[1].glob("plugins/*/*/aws/*/*/terraform-provider-aws*"))
        self.assertTrue(providers, __doc__)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        link = self.folder.joinpath("plugins/tidemark.invalid/local", *providers[-1].parts[-4:])
        link.parent.mkdir(parents=True)
        link.symlink_to(providers[-1])
        shutil.copy(CONFIGURATION, self.folder)
        (self.folder / "s3/audit").mkdir(parents=True)
        self.cluster = self.enterContext(Cluster((USA, EUROPE), options=(
            "--auto-scaling", "on", "--function", "ship=none", "--s3", str(self.folder / "s3"))))

    def terraform(self, *arguments):
        """AWS_ENDPOINT_URL also keeps a service that main.tf does not name on this machine."""
        endpoint = self.cluster.endpoint()
        done = subprocess.run(
            [self.program, *arguments, "-no-color", "-input=false"], cwd=self.folder, text=True, capture_output=True,
            timeout=STEP_SECONDS_MAX, check=False,
            env={"HOME": str(self.folder), "TF_VAR_endpoint": endpoint, "AWS_ENDPOINT_URL": endpoint,
                 "AWS_EC2_METADATA_DISABLED": "true", "CHECKPOINT_DISABLE": "1"})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def tables(self):
        return [self.cluster.client(region).call("ListTables")["TableNames"] for region in (USA, EUROPE)]

    def test_apply_plan_destroy(self):
        count = len(re.findall("^resource ", CONFIGURATION.read_text(), re.M))
        self.terraform("init", "-plugin-dir=plugins")
        self.assertIn(f"Resources: {count} added", self.terraform("apply", "-auto-approve"))
        self.assertEqual(self.tables(), [["cards", "orders"], ["orders"]])
        self.assertIn("No changes.", self.terraform("plan", "-detailed-exitcode"))
        shutil.copy(self.folder / "terraform.tfstate", self.folder / "applied")
        self.assertIn(f"Resources: {count} destroyed", self.terraform("destroy", "-auto-approve"))
        self.assertEqual(self.tables(), [[], []])
        # With its old state, the provider asks the cluster for each resource again.
        shutil.copy(self.folder / "applied", self.folder / "terraform.tfstate")
        self.assertIn(f"Plan: {count} to add, 0 to change, 0 to destroy", self.terraform("plan"))

    def test_a_reset_leaves_no_resource(self):
        self.terraform("init", "-plugin-dir=plugins")
        count = re.search(r"Resources: (\d+) added", self.terraform("apply", "-auto-approve"))[1]
        self.cluster.command("reset")
        self.assertIn(f"Plan: {count} to add, 0 to change, 0 to destroy", self.terraform("plan"))


if __name__ == "__main__":
    main()
