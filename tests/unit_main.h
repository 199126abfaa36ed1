/* SPDX-License-Identifier: Apache-2.0 */
/* CMake puts this before each unit test, and sets UNIT_MAIN. The test's main gets that name, and
 * the parameters with which unit_main.c.in calls it. */

int UNIT_MAIN(int argc, char **argv);
#define main(...) UNIT_MAIN(int argc __attribute__((unused)), char **argv __attribute__((unused)))
