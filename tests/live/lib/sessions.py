# SPDX-License-Identifier: Apache-2.0
"""Sessions of boto3 that share the services' models. Reading those takes a tenth of a second."""

import functools


@functools.cache
def loader():
    import botocore.loaders
    return botocore.loaders.create_loader()


def new_session():
    import boto3  # a test that lacks it is skipped
    import botocore.session
    core = botocore.session.get_session()
    core.register_component("data_loader", loader())
    return boto3.Session(botocore_session=core)
