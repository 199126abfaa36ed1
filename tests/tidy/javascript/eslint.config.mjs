// SPDX-License-Identifier: Apache-2.0
// ESLint's recommended rules, for every script of the tree. Run it from the top folder: the patterns begin there.
import js from '@eslint/js';
import globals from 'globals';

const BROWSER = ['chaos/control/console/*', 'chaos/report/html/*'];

export default [
  js.configs.recommended,
  { rules: { eqeqeq: ['error', 'smart'], 'no-unused-vars': ['error', { ignoreRestSiblings: true }] } },
  { files: BROWSER, languageOptions: { globals: globals.browser } },
  { ignores: BROWSER, languageOptions: { globals: globals.nodeBuiltin } },
  { files: ['**/*.js'], ignores: BROWSER, languageOptions: { sourceType: 'commonjs', globals: globals.node } },
  { files: ['**/{jest,points}.test.js', '**/runners/suite/*.js'], languageOptions: { globals: globals.jest } },
];
