import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import ts from "typescript-eslint"; // it accepts no TypeScript after 6.0, so package.json stays there

export default defineConfig({ ignores: ["out", "src/wasm_exec.js"] }, js.configs.recommended, ...ts.configs.strict, {
  rules: { "@typescript-eslint/no-non-null-assertion": "off" },
}, {
  files: ["test/**/*.js"],
  languageOptions: { globals: { console: "readonly", process: "readonly", Buffer: "readonly", URL: "readonly", document: "readonly", window: "readonly" } },
});
