// SPDX-License-Identifier: Apache-2.0
// Finds the program `tidemark`: in the directory that the caller or TIDEMARK_PROGRAMS names, else in this package, else
// on the PATH. bin/tidemark does the same.
'use strict';

const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { TidemarkError } = require('./error.js');

/**
 * tidemark-region must lie beside the program. That tells it from the launchers of the npm and pip packages.
 * @param {string} folder
 * @returns {string | undefined}
 */
function programIn(folder) {
  try {
    const program = fs.realpathSync(path.join(folder, 'tidemark'));
    fs.accessSync(path.join(path.dirname(program), 'tidemark-region'));
    return program;
  } catch {
    return undefined;
  }
}

/**
 * @param {string | undefined} choice a directory, or `none`
 * @returns {string}
 */
function findProgram(choice = process.env.TIDEMARK_PROGRAMS) {
  const named = choice !== 'none' && choice;
  const packed = path.join(__dirname, '..', 'programs');
  // A release's package has a folder for each kind of machine, as uname names it.
  const released = path.join(packed, `${os.type()}-${os.machine()}`);
  const folders = named ? [named] : [packed, released, ...(process.env.PATH ?? '').split(':')];
  for (const folder of folders) {
    const program = programIn(folder);
    if (program) return program;
  }
  throw new TidemarkError(named
    ? `${named} does not hold the programs tidemark and tidemark-region.`
    : 'This package has no programs for this machine, and none are on the PATH. ' +
      'Install Tidemark, or set TIDEMARK_PROGRAMS to their directory. ' +
      'On macOS and Windows, use a container: see docs/start/macos-and-windows.md.');
}

module.exports = { findProgram };
