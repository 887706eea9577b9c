/** Seeds that found a bug in the past, with a description of the bug. Every `npm test` runs them again. */

export interface Regression {
  readonly seed: number;
  readonly steps: number;
  readonly found: string;
}

export const regressions: readonly Regression[] = [
  {
    seed: 44,
    steps: 10_000,
    found: 'on a spare that had become a replica again, a watch blocked the thread forever',
  },
  { seed: 5299, steps: 10_000, found: 'a node whose first command was abandoned could never write again' },
  {
    seed: 20149,
    steps: 10_000,
    found: 'a spare stopped forever if its disk was full when it deleted its log',
  },
];
