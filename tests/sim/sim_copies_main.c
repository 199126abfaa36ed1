/* SPDX-License-Identifier: Apache-2.0 */
/* The simulator of a store's three copies over seeds; seeds.h tells the options. */

#include "tests/sim/seeds.h"

int main(int argc, char **argv)
{
    return seeds_main(argc, argv, "sim_copies_main", "copies");
}
