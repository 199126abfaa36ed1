# SPDX-License-Identifier: Apache-2.0
"""Draws the faults of a scripted run, in rounds that each lose data of one Region."""

ROUND_S = 1.5  # for each loss


def draw_disturbance(draw, region):
    return draw.choice((
        {"do": "process.kill", "region": region},
        {"do": "process.pause", "region": region},
        {"do": "link.cut", "from": region, "to": "all", "direction": "both"},
        {"do": "client.block", "region": region, "how": draw.choice(("cut", "blackhole", "reset"))},
        {"do": "api.throttle", "region": region, "percent": 40}))


def draw_round(draw, number, loss, regions):
    """A Region's writes are held up, and it loses data. Meanwhile another Region is disturbed."""
    start = number * ROUND_S
    victim, at = loss["region"], start + draw.uniform(0.6, 1)
    others = [region for region in regions if region != victim]
    hold = draw.choice(({"do": "link.cut", "to": "all", "id": f"alone-{number}"},
                        {"do": "link.cut", "to": draw.choice(others)},
                        {"do": "link.delay", "to": "all", "delay": f"{draw.randrange(100, 400)}ms",
                         "at": start, "for": ROUND_S - 0.1}))
    return [{"from": victim, "at": at - 0.5, "for": 0.6, **hold}, {**loss, "at": at, "id": f"loss-{number}"},
            {**draw_disturbance(draw, draw.choice(others)), "at": start + draw.uniform(0.1, 0.9), "for": 0.4}]
