// Finds the program lockstep.

import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

const file = process.platform === "win32" ? "lockstep.exe" : "lockstep";
const binaryPackage = `lockstep-kafka-${process.platform}-${process.arch}`;

/** Returns $LOCKSTEP, or the binary that was installed with this package, or the one on the PATH. */
export function findProgram(): string {
  const named = process.env.LOCKSTEP ?? "";
  const program = named === "" ? (packaged() ?? onPath()) : named;
  if (program === undefined) {
    throw new Error(
      `cannot run lockstep: it is not on the PATH, and the optional dependency ${binaryPackage} ` +
        "is not installed; install that package of a release, or set $LOCKSTEP to the path of " +
        "a lockstep binary",
    );
  }
  return program;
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
