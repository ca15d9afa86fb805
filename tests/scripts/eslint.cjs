// ESLint's settings for `make lint`.

const { configs } = require("@eslint/js");
const { browser, node } = require("globals");

module.exports = [
  configs.recommended,
  { files: ["src/**"], languageOptions: { globals: browser } },
  // a test runs in Node.js, and hands functions to the browser
  { files: ["tests/**"], languageOptions: { globals: { ...node, ...browser } } },
];
