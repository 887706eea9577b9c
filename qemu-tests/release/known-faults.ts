/** The faults that a release may have. The release check lists each one that it has met. */

export interface KnownFault {
  readonly name: string;
  readonly check: string;
  /** Must match each failed assertion, so that the fault hides no other one. */
  readonly failure: RegExp;
  /** The check fails in every run. If it passes, the entry is outdated, and the gate says so. */
  readonly isCertain: boolean;
}

export const knownFaults: readonly KnownFault[] = [];
