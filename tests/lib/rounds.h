/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_LIB_ROUNDS_H
#define TESTS_LIB_ROUNDS_H

/* A test of many random rounds takes ten times as long with AddressSanitizer, so that build runs a
 * fifth of them. tests/CMakeLists.txt names these tests: ./check runs all their rounds in the
 * preset sim. */

#ifdef __SANITIZE_ADDRESS__
#define ROUNDS_OF(all) ((all) / 5)
#else
#define ROUNDS_OF(all) (all)
#endif

#endif
