// Tells a cluster that a test has failed, which an afterEach or afterAll hook cannot see by itself.

/** The argument that node:test or Vitest passes to a test and to its hooks. */
export type TestContext = object;

interface Context {
  passed?: boolean; // node:test
  task?: Task; // Vitest
}

/** A test or a group of tests, as Jest or Vitest holds it. */
interface Task {
  errors?: unknown[]; // Jest
  children?: Task[];
  result?: { state?: string }; // Vitest
  tasks?: Task[];
  file?: Task;
}

/** Whether the test of a context has failed. */
export function hasFailed(context: TestContext | undefined): boolean {
  const { passed, task } = (context ?? {}) as Context;
  return passed === false || task?.result?.state === "fail";
}

/**
 * Counts the failed tests of the current file of Jest or Vitest; 0 under any other runner. Jest has
 * no public API for that, so this reads the runners' own state, and tolerates its absence.
 */
export function countFailures(): number {
  const global = globalThis as Record<string | symbol, unknown>;
  const key = Object.getOwnPropertySymbols(globalThis).find((s) => s.description === "JEST_STATE_SYMBOL");
  const jest = (key && global[key]) as { rootDescribeBlock?: Task } | undefined;
  const current = (global.__vitest_worker__ as { current?: Task } | undefined)?.current;
  return count(jest?.rootDescribeBlock ?? current?.file ?? current ?? {});
}

function count(task: Task): number {
  const inner = task.children ?? task.tasks;
  if (inner) return inner.reduce((sum, t) => sum + count(t), 0);
  return task.errors?.length || task.result?.state === "fail" ? 1 : 0;
}
