/** The faults that a release may have. The release check lists each one that it has met. */

export interface KnownFault {
  readonly name: string;
  readonly check: string;
  /** Must match each failed assertion, so that the fault hides no other one. */
  readonly failure: RegExp;
  /** The check fails in every run. If it passes, the entry is outdated, and the gate says so. */
  readonly isCertain: boolean;
}

export const knownFaults: readonly KnownFault[] = [
  {
    name: 'a simulated replicated volume does not come back',
    check: 'npm run simulate:volumes -- 1 22978',
    failure: /the volume did not come back/,
    isCertain: true,
  },
  {
    name: 'a simulated copy counts as current although it lacks writes',
    check: 'npm run simulate:volumes -- 1 32472',
    failure: /the current copy on a lacks writes/,
    isCertain: true,
  },
];
