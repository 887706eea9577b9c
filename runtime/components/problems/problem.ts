/** A problem of the site, as the alerts send it and the dashboard shows it. */

export interface Problem {
  /** Stays the same for as long as the problem lasts, even if its texts change. */
  readonly key: string;
  readonly kind: ProblemKind;
  /** The thing that has the problem, such as `Deployment shop/web`. */
  readonly subject: string;
  /** Set if a server outside of the site cannot be reached. Such a problem says nothing about a version. */
  readonly isOfUplink?: boolean;
  /** `info` is never sent as an alert. */
  readonly severity: 'critical' | 'warning' | 'info';
  /** One sentence that describes the problem. */
  readonly title: string;
  /** Further sentences with the cause and the remedy. May be ''. */
  readonly advice: string;
  /** The command to run next; '' if there is none. */
  readonly command: string;
  /** The machines that it is about, or that report it. */
  readonly nodes: readonly string[];
  /** '' unless it is about an application. */
  readonly namespace: string;
}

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

const ranks = { critical: 0, warning: 1, info: 2 } as const;

/** @param subject tells problems of one kind apart */
export function problemOf(
  kind: ProblemKind,
  subject: string,
  fields: Pick<Problem, 'title'> & Partial<Omit<Problem, 'key' | 'kind'>>,
): Problem {
  const key = `${kind}/${subject}`;
  return {
    key,
    kind,
    subject,
    severity: 'warning',
    advice: '',
    command: '',
    nodes: [],
    namespace: '',
    ...fields,
  };
}

/** Sorts the most serious problem first. */
export function bySeverity(one: Problem, other: Problem): number {
  return ranks[one.severity] - ranks[other.severity];
}
