# SPDX-License-Identifier: Apache-2.0
"""Sessions of boto3 with made-up keys. They share the services' models, which take a tenth of a second to read."""

import functools
import importlib.util
import unittest

needs_boto3 = unittest.skipUnless(importlib.util.find_spec("boto3"), "boto3 is not installed (python3-boto3)")


@functools.cache
def loader():
    import botocore.loaders
    return botocore.loaders.create_loader()


def new_session():
    import boto3  # a test that lacks it is skipped
    import botocore.session
    core = botocore.session.get_session()
    core.register_component("data_loader", loader())
    return boto3.Session("AKIDEXAMPLE", "secret", botocore_session=core)
