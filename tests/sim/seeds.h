/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_SIM_SEEDS_H
#define TESTS_SIM_SEEDS_H

/* What the simulators' programs share: a range of seeds or a file of them is run. The first 60
 * seeds and every 23rd run twice, and both runs must end in the same hash. On a violation the
 * program prints the seed, what was wrong, the details and the command that replays it.
 *
 *   PROGRAM [--first N] [--seeds N] [--file FILE] [--once] [--trace] [--plant NAME]
 *
 * --file runs the seeds that a file names, one a line, with what each once found behind it. --once
 * leaves out the second run. With --plant (in a build that has the bugs) the run must find a
 * violation, and prints after how many seeds. */

/* The program's exit status. */
int seeds_main(int argc, char **argv, const char *program, const char *mode);

#endif
