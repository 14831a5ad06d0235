// Finds the program lockstep.

import { existsSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";

const file = process.platform === "win32" ? "lockstep.exe" : "lockstep";
const binaryPackage = `lockstep-kafka-${process.platform}-${process.arch}`;

/** Returns $LOCKSTEP, or the binary that was installed with this package, or the one on the PATH. */
export function findProgram(): string {
  const named = process.env.LOCKSTEP ?? "";
  const program = named === "" ? (packaged() ?? onPath()) : named;
  if (program === undefined) {
    throw new Error(
      "cannot run lockstep: it is not on the PATH, $LOCKSTEP does not name a binary, and " +
        missingBinary(),
    );
  }
  return program;
}

/** Explains how to add the binary. Package managers skip an optional dependency silently. */
function missingBinary(): string {
  const manifest = JSON.parse(readFileSync(join(__dirname, "../package.json"), "utf8")) as {
    optionalDependencies?: Record<string, string | undefined>;
  };
  const sources = manifest.optionalDependencies ?? {};
  const source = sources[binaryPackage];
  if (source === undefined) {
    return `this package has no binary for ${process.platform}-${process.arch}; install the ` +
      `file ${binaryPackage}-*.tgz of a release, or set $LOCKSTEP to the path of a lockstep binary`;
  }
  const missing = `the optional dependency ${binaryPackage} is not installed. ` +
    "Install again if optional dependencies were omitted.";
  if (source.startsWith("file:")) {
    // Without the prefix, pnpm takes DIRECTORY/FILE for a repository on GitHub.
    return `${missing} pnpm always skips this one; with the release's directory as RELEASE, run\n` +
      `    pnpm add --save-optional file:RELEASE/${source.slice("file:".length)}`;
  }
  // npm ci fails unless the lock file has the packages of all platforms.
  return `${missing} npm 12 skips a URL by default; add allow-remote=root to .npmrc, and run\n` +
    `    npm install --save-optional ${Object.values(sources).join(" ")}`;
}

function packaged(): string | undefined {
  try {
    return require.resolve(`${binaryPackage}/${file}`);
  } catch {
    return undefined;
  }
}

function onPath(): string | undefined {
  const directories = (process.env.PATH ?? "").split(delimiter).filter((dir) => dir !== "");
  return directories.map((dir) => join(dir, file)).find((path) => existsSync(path));
}
