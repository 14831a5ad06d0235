import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import ts from "typescript-eslint"; // it accepts no TypeScript after 6.0, so package.json stays there

export default defineConfig(js.configs.recommended, ...ts.configs.strict);
