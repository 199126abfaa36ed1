// SPDX-License-Identifier: Apache-2.0
// The package is CommonJS, because Jest loads no ES modules by default. Node's `import` finds the names of the object
// literal below. index.d.ts describes them.
'use strict';

const { TidemarkError } = require('./error.js');
const { load } = require('./load.js');
const { operation } = require('./operations.js');
const { attach, start } = require('./start.js');

module.exports = { start, attach, operation, load, TidemarkError };
