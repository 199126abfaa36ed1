# SPDX-License-Identifier: Apache-2.0
"""Replaces the AWS credentials in this process's environment with made-up keys, so that a call which misses the
cluster cannot act on a real account. chaos/scenario/credentials.c gives the reasons for these lists."""

import os
import re

REPLACED = {
    "AWS_ACCESS_KEY_ID": "tidemark", "AWS_SECRET_ACCESS_KEY": "tidemark", "AWS_SDK_LOAD_CONFIG": "1",
    "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
    "AWS_CREDENTIAL_PROFILES_FILE": os.devnull, "BOTO_CONFIG": os.devnull,
    "AWS_EC2_METADATA_DISABLED": "true", "AWS_EC2_METADATA_SERVICE_ENDPOINT": "http://127.0.0.1:9",
}
REMOVED = """
    AWS_SESSION_TOKEN AWS_SECURITY_TOKEN AWS_CREDENTIAL_EXPIRATION AWS_ACCESS_KEY AWS_SECRET_KEY AMAZON_ACCESS_KEY_ID
    AMAZON_SECRET_ACCESS_KEY AMAZON_SESSION_TOKEN AWS_BEARER_TOKEN_BEDROCK AWS_PROFILE AWS_DEFAULT_PROFILE
    AWS_CREDENTIAL_FILE AWS_LOGIN_CACHE_DIRECTORY AWS_WEB_IDENTITY_TOKEN_FILE AWS_ROLE_ARN AWS_ROLE_SESSION_NAME
    AWS_CONTAINER_CREDENTIALS_RELATIVE_URI AWS_CONTAINER_CREDENTIALS_FULL_URI AWS_CONTAINER_AUTHORIZATION_TOKEN
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE""".split()
JAVA_VARIABLES = "JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS JAVA_OPTS MAVEN_OPTS GRADLE_OPTS".split()
JAVA_OPTION = re.compile(r"""(?:[^\s"']|"[^"]*"?|'[^']*'?)+""")
JAVA_CREDENTIAL = re.compile(
    r"""["']*-Daws\.(accessKeyId|secretAccessKey|secretKey|sessionToken|bearerTokenBedrock|profile|configFile"""
    "|sharedCredentialsFile|webIdentityTokenFile|roleArn|roleSessionName|containerCredentialsPath"
    "|containerCredentialsFullUri|containerAuthorizationToken|containerAuthorizationTokenFile|disableEc2Metadata"
    "|ec2MetadataServiceEndpoint)=")

_own: dict[str, str | None] = {}  # the user's values of the variables that were changed


def _put(name: str, value: str | None) -> None:
    if value is None:
        os.environ.pop(name, None)
    else:
        os.environ[name] = value


def _without_credentials(options: str) -> str:
    return JAVA_OPTION.sub(lambda option: "" if JAVA_CREDENTIAL.match(option[0]) else option[0], options)


def choose_credentials(pass_credentials: bool) -> bool:
    """Hides the user's credentials, or puts them back. Returns whether they are passed.

    In a command that Tidemark has started it changes nothing, because that command's own settings have decided."""
    if decision := os.environ.get("TIDEMARK_CREDENTIALS"):
        return decision == "passed"
    if pass_credentials:
        while _own:
            _put(*_own.popitem())
        return True
    java = {name: _without_credentials(os.environ[name]) for name in JAVA_VARIABLES if name in os.environ}
    for name, value in {**dict.fromkeys(REMOVED), **REPLACED, **java}.items():
        _own.setdefault(name, os.environ.get(name))
        _put(name, value)
    return False
