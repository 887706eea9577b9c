/** The fields of a run's result that are common to all simulations. */

export interface RunResult {
  readonly seed: number;
  readonly steps: number;
  readonly virtualMilliseconds: number;
  /** A hash of all events. Every run of a seed gives the same hash, as long as the code is the same. */
  readonly traceHash: string;
  readonly faults: Readonly<Record<string, number>>;
  readonly failure: RunFailure | null;
}

export interface RunFailure {
  /** The name of the broken rule, such as `no crash` after an unexpected error. */
  readonly rule: string;
  readonly message: string;
  readonly lastEvents: readonly string[];
}
