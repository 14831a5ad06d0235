/** Returns $LOCKSTEP, or the name to look for on the PATH. */
export function findProgram(): string {
  const named = process.env.LOCKSTEP ?? "";
  return named === "" ? "lockstep" : named;
}
