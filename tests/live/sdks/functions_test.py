#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Serverless applications that need a build, or AWS's own clients of the Runtime API."""

import json
import shutil
import subprocess

from lib.cluster import DEADLINE, PROGRAMS, main
from lib.sdk_examples import INSTALLED, compile_go, needs_sdks
from lib.serverless import APPLICATIONS, ENVIRONMENT, EXAMPLE, Application


@needs_sdks
class Applications(Application):
    def test_the_cdk_with_typescript(self):
        """The tree has the templates of `cdk synth`. Their assets are bundled here, as the CDK does it."""
        folder, modules = self.copy(APPLICATIONS / "cdk"), f"{PROGRAMS}/js/node_modules"
        (folder / "node_modules").symlink_to(modules)
        resources = json.loads((folder / "cdk.out/Usa.template.json").read_text())["Resources"].values()
        for asset in {each.get("Metadata", {}).get("aws:asset:path") for each in resources} - {None}:
            subprocess.run([f"{modules}/.bin/esbuild", "orders.ts", "--bundle", "--platform=node",
                            "--log-level=warning", "--external:@aws-sdk/*", f"--outfile=cdk.out/{asset}/index.js"],
                           cwd=folder, env=ENVIRONMENT, check=True, timeout=DEADLINE)
        (folder / "cdk.out/manifest.json").touch()
        self.check_failover(folder)

    def test_go_on_its_own_runtime(self):
        folder = self.copy(APPLICATIONS / "go")
        built = folder / ".aws-sam/build"
        (built / "Service").mkdir(parents=True)
        (folder / "built.yaml").rename(built / "template.yaml").touch()
        shutil.move(*compile_go(APPLICATIONS / "go", folder), built / "Service/bootstrap")
        self.check_failover(folder)

    def test_the_runtime_client_for_python(self):
        folder = self.copy(EXAMPLE)
        template = folder / "template.yaml"
        template.write_text(template.read_text().replace("python3.15", "provided.al2023"))
        bootstrap = folder / "src/bootstrap"
        bootstrap.write_text(f'#!/bin/sh\nexec {INSTALLED}/boto3/bin/python -m awslambdaric "$_HANDLER"')
        bootstrap.chmod(0o755)
        self.check_failover(folder)


if __name__ == "__main__":
    main()
