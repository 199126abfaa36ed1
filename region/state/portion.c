/* SPDX-License-Identifier: Apache-2.0 */
/* See portion.h. */

#include "region/state/portion.h"

#include "conflict/base/plant.h"

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

void portion_expire(struct portion *portion, struct bucket *bucket, struct bucket_rate rate,
                    bool stopped)
{
    bool fresh =
        bucket->at_ms >= portion->drawn_ms && bucket->at_ms < portion->drawn_ms + PORTION_KEPT_MS;
    if (fresh && !stopped)
        return;
    bucket_take(bucket, rate, -portion->half_units);
    if (!planted(PLANT_TOKEN_TWICE))
        portion->half_units = 0;
}

bool portion_covers(struct portion *portion, struct bucket *bucket, struct bucket_rate rate,
                    uint64_t half_units)
{
    if (!portion)
        return bucket_covers(bucket, rate, half_units);
    int64_t per_second = 2 * (int64_t)rate.units, usual = per_second / PORTIONS_PER_S;
    int64_t lacking = least((int64_t)half_units, per_second) - portion->half_units;
    if (lacking <= 0)
        return true;
    /* Nothing is drawn in vain, or three routers could each hold a part of one large write. */
    if (bucket_half_units(bucket) < lacking)
        return false;
    int64_t drawn = least(bucket_half_units(bucket), lacking > usual ? lacking : usual);
    bucket_take(bucket, rate, drawn);
    *portion = (struct portion){portion->half_units + drawn, bucket->at_ms};
    return true;
}

void portion_take(struct portion *portion, struct bucket *bucket, struct bucket_rate rate,
                  int64_t half_units)
{
    int64_t own = portion && half_units > 0 ? least(half_units, portion->half_units) : 0;
    if (own > 0)
        portion->half_units -= own;
    bucket_take(bucket, rate, half_units - own);
}
