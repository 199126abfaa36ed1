# SPDX-License-Identifier: Apache-2.0
"""The parts of a CreateTable request that name a table's keys."""


def definitions(**types):
    return [{"AttributeName": name, "AttributeType": kind} for name, kind in types.items()]


def keys(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"))]
