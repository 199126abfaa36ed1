#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The members and refusals of KMS's calls, with @aws-sdk/client-kms."""

import time
from datetime import datetime

from lib.cluster import EUROPE, USA, main
from lib.kms import KeyTest


def tags(*keys):
    return [{"TagKey": str(key), "TagValue": "b"} for key in keys]


class Calls(KeyTest):
    def test_settings_and_refusals(self):
        managed = self.call("describeKey", KeyId="alias/aws/dynamodb")["KeyMetadata"]
        self.create("alias/aws/dynamodb")
        self.assertEqual(self.client().describe(self.table)["SSEDescription"]["KMSMasterKeyArn"], managed["Arn"])
        self.cluster.command("kms", "disable", USA, self.table, status=1)
        key = self.key(Tags=[{"TagKey": "a", "TagValue": "b"}])
        self.call("putKeyPolicy", KeyId=key, Policy='{"Id": "mine"}')
        self.call("enableKeyRotation", KeyId=key, RotationPeriodInDays=90)
        self.assertEqual(self.call("getKeyPolicy", KeyId=key)["Policy"], '{"Id": "mine"}')
        self.assertEqual(self.call("getKeyRotationStatus", KeyId=key)["RotationPeriodInDays"], 90)
        self.assertEqual(self.call("listResourceTags", KeyId=key)["Tags"], [{"TagKey": "a", "TagValue": "b"}])
        self.assertTrue(self.call("listKeys", Limit=1)["Truncated"])
        for error, text, method, members in (
                ("AccessDenied", "AWS manages", "disableKey", {"KeyId": managed["KeyId"]}),
                ("NotFound", "Invalid keyId", "describeKey", {"KeyId": key, "region": EUROPE}),
                ("NotFound", "does not exist", "describeKey", {"KeyId": "alias/absent"}),
                ("NotFound", "lacks the keys that AWS manages", "describeKey", {"KeyId": "alias/aws/s3"}),
                ("Validation", "KeySpec", "createKey", {"KeySpec": "RSA_1"}),
                ("UnsupportedOperation", "lacks keys with the KeySpec", "createKey", {"KeySpec": "RSA_2048"}),
                ("UnsupportedOperation", "lacks keys with the Origin", "createKey", {"Origin": "EXTERNAL"}),
                ("Tag", "reserved", "createKey", {"Tags": tags("AWS:a")}),
                ("Tag", "Duplicate", "tagResource", {"KeyId": key, "Tags": tags("a", "a")}),
                ("Tag", "Too many", "tagResource", {"KeyId": key, "Tags": tags(*range(50))}),
                ("Validation", "alias/", "createAlias", {"AliasName": "shop", "TargetKeyId": key}),
                ("MalformedPolicyDocument", "JSON", "createKey", {"Policy": "["}),
                ("InvalidAliasName", "alias/", "createAlias", {"AliasName": "alias/aws/s3", "TargetKeyId": key}),
                ("UnsupportedOperation", "primary", "replicateKey", {"KeyId": key, "ReplicaRegion": EUROPE}),
                ("UnknownOperation", "GenerateDataKey", "generateDataKey", {"KeyId": key})):
            self.refused(f"{error}Exception", text, self.call, method, **members)
        self.call("scheduleKeyDeletion", KeyId=key, PendingWindowInDays=7)
        replica = {"KeyId": self.call("createKey", EUROPE, MultiRegion=True)["KeyMetadata"]["KeyId"]}
        self.call("replicateKey", EUROPE, **replica, ReplicaRegion=USA)
        self.call("scheduleKeyDeletion", **replica, PendingWindowInDays=7)
        self.cluster.command("clock", "offset", USA, "P8D")
        self.refused("NotFoundException", "does not exist", self.call, "cancelKeyDeletion", KeyId=key)
        self.refused("UnsupportedOperationException", "was deleted", self.call, "replicateKey", EUROPE, **replica,
                     ReplicaRegion=USA)

    def test_rotation_and_a_pending_deletion(self):
        def days_left():
            date = self.call("getKeyRotationStatus", **key).get("NextRotationDate")
            return date and round((datetime.fromisoformat(date).timestamp() - time.time()) / 86400)
        key = {"KeyId": self.key()}
        self.assertIsNone(days_left())
        self.cluster.command("clock", "offset", USA, "P10D")
        self.call("enableKeyRotation", **key, RotationPeriodInDays=90)
        self.assertEqual(days_left(), 100)
        self.call("scheduleKeyDeletion", **key)
        self.assertFalse(self.call("getKeyRotationStatus", **key)["KeyRotationEnabled"])
        self.call("putKeyPolicy", **key, Policy="{}")
        self.refused("KMSInvalidStateException", "pending", self.call, "updateKeyDescription", **key, Description="")
        self.call("cancelKeyDeletion", **key)
        self.cluster.command("clock", "offset", USA, "P101D")
        self.assertEqual(days_left(), 190)

    def test_a_new_replica_key_shares_its_material(self):
        primary = self.call("createKey", MultiRegion=True)["KeyMetadata"]
        replica = self.call("replicateKey", KeyId=primary["KeyId"], ReplicaRegion=EUROPE)["ReplicaKeyMetadata"]
        self.assertRegex(primary["CurrentKeyMaterialId"], "^[0-9a-f]{64}$")
        self.assertEqual((replica["KeyState"], replica["Enabled"], replica["CurrentKeyMaterialId"]),
                         ("Creating", False, primary["CurrentKeyMaterialId"]))
        self.assertEqual(self.call("describeKey", EUROPE, KeyId=replica["Arn"])["KeyMetadata"]["KeyState"], "Enabled")

    def test_the_end_of_encryption_shows_the_former_key(self):
        key = self.key()
        self.create(key)
        answer = self.client().call("UpdateTable", TableName=self.table, SSESpecification={"Enabled": False})
        self.assertEqual(answer["TableDescription"]["SSEDescription"],
                         {"Status": "UPDATING", "SSEType": "KMS", "KMSMasterKeyArn": key})


if __name__ == "__main__":
    main()
