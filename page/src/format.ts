// Numbers with their units. Times are µs.

export function seconds(us: number, digits = 1): string {
  return `${(us / 1e6).toFixed(digits)}\u00a0s`;
}

/** Milliseconds below a second, else seconds. */
export function duration(us: number): string {
  if (us >= 1e6) return seconds(us);
  return `${(us / 1000).toFixed(us < 10_000 ? 1 : 0)}\u00a0ms`;
}

/** A share from 0 to 1. Only exactly 0 and 1 are shown as 0 % and 100 %. */
export function percent(share: number): string {
  const rounded = Math.round(100 * share);
  const shown = share === 0 || share === 1 ? rounded : Math.min(Math.max(rounded, 1), 99);
  return `${String(shown)}\u00a0%`;
}

/** "1 record", "2 records". */
export function count(n: number, noun: string): string {
  return `${String(n)} ${noun}${n === 1 ? "" : "s"}`;
}

export function sum(numbers: number[] | null): number {
  return (numbers ?? []).reduce((a, b) => a + b, 0);
}
