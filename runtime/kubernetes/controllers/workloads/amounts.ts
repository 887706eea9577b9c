/** Reads a number of pods that may be a percentage, such as `maxSurge`. Pure. */

export type Amount = number | string | null | undefined;

/** @param total the number that 100% stands for */
export function amountOf(amount: Amount, total: number, round: (value: number) => number): number {
  if (typeof amount !== 'string') return amount ?? 0;
  return round((Number.parseInt(amount, 10) * total) / 100) || 0;
}
