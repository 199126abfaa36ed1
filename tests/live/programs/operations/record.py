# SPDX-License-Identifier: Apache-2.0
"""Records operations for clients/operations_test.py. The argument names the function to run."""

import asyncio
import contextlib
import math
import os
import sys
import threading
import time

import tidemark


class Declined(Exception):
    pass


class ClientError(Exception):
    response = {"Error": {"Code": "ThrottlingException", "Message": "card 4242"}}


def hang(id):
    time.sleep(600)


def fail(id):
    raise Declined("card 4242")


def work(id):
    assert id.startswith("71de0a2c-")


def load(functions, rate):
    tidemark.load(functions, rate=rate)
    print("returned")


def print_refusals(*arguments):
    for functions, rate in arguments:
        try:
            load(functions, rate)
        except Exception as error:
            print(type(error).__name__)


def works():
    with tidemark.operation('a "caf\u00e9"\n') as id:
        print(id)


def fails():
    with tidemark.operation("charge", start=1700000000.125) as id:
        fail(id)


def hangs():
    with tidemark.operation("charge") as id:
        hang(id)


def many():
    def record():
        for _ in range(500):
            with tidemark.operation("charge"):
                pass
    for _ in range(4):
        threading.Thread(target=record).start()


def client_error():
    with tidemark.operation("charge"):
        raise ClientError()


def interrupted():
    async def cancelled():
        with tidemark.operation("cancelled"):
            asyncio.current_task().cancel()
            await asyncio.sleep(600)
    with contextlib.suppress(asyncio.CancelledError):
        asyncio.run(cancelled())
    with tidemark.operation("exits"):
        sys.exit(3)


def mixed():
    load({"hangs": hang, "fails": fail, "works": work}, 100)


def flood():
    load({"hangs": hang}, 4000)


def quick():
    load({"works": work}, 2000)


def shutdown():
    closed = threading.Event()
    load({"charge": lambda id: closed.wait() and fail(id)}, 1e-12)
    closed.set()
    for thread in set(threading.enumerate()) - {threading.current_thread()}:
        thread.join()


def full_at_the_end():
    load({"charge": lambda id: os.environ.update(TIDEMARK_OPERATIONS="/dev/full")}, 1e-12)


def refusals():
    print_refusals(({}, 1), ([work], 1), ({"works": None}, 1),
                   *(({"works": work}, rate) for rate in (0, -1, math.inf, math.nan, "10")))


def lazy():
    async def coroutine(id):
        pass

    def generator(id):
        yield
    print_refusals(*(({"lazy": function}, 10) for function in (coroutine, lambda id: coroutine(id), generator)))


globals()[sys.argv[1]]()
