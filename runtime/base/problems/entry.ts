/** An entry of the catalogue of problems. */

export type Severity = 'critical' | 'warning' | 'info';

/** The values of the label `alertname`. Users route by them, so a new problem gets only a new code. */
export const problemKinds = [
  'NoQuorum',
  'MachineOffline',
  'MachineUnwatched',
  'NotHighlyAvailable',
  'UnplannedRestart',
  'StatusWarning',
  'ApplicationDown',
  'ApplicationDegraded',
  'CronJobFailed',
  'Test',
] as const;

export type ProblemKind = (typeof problemKinds)[number];

export interface Entry {
  /** The meaning and the remedy, as Markdown for `docs/troubleshooting.md`. */
  readonly help: string;
  /** Default: `warning`. */
  readonly severity?: Severity;
  /** Whether visitors can notice it, or a release can cause it. */
  readonly isHealth?: true;
  /** How long it must last before people see it, because a normal start causes it too. Default: 0. */
  readonly delaySeconds?: number;
  /** Whether the loss of a machine can cause it. Its alert then waits, while the cluster repairs itself. */
  readonly followsOffline?: true;
  /** A harmless command that shows more. */
  readonly command?: string;
  /** Default: `StatusWarning`. */
  readonly kind?: ProblemKind;
  /**
   * Plain sentences for the people at the site, who have no computer: first what is wrong, then what they can
   * do. The screen and the status page show them instead of "Working". By default, a critical problem says to
   * call the support, and a warning is left to the operators.
   */
  readonly staff?: string;
}

export type Entries = Readonly<Record<string, Entry>>;
