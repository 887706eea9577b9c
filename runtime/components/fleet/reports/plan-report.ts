/** Decides whether a machine reports, and keeps the report small and free of secrets. Pure. */

import { redactAndCut } from '../../../base/logging/redact.ts';
import type { Outcome, Report } from '../format/report.ts';
import { recentRequests } from '../requests/recent-requests.ts';

/** The part of a report that a site knows without the bucket. */
export type SiteState = Omit<Report, 'site' | 'time' | 'twin'>;
type Problem = Report['problems'][number];

/** Further problems are only counted. */
const maxProblems = 40;
/** Longer texts are cut. */
const maxCharacters = 400;
const maxSkewMinutes = 10;

/** Changes only with facts that deserve an early report. Free space and the numbers in texts do not. */
export function stateDigest({ machines, problems, updates, ...others }: SiteState): string {
  return JSON.stringify([
    others,
    { ...updates, text: '' },
    machines.map((machine) => ({ ...machine, disk: null })),
    problems.map(({ severity, kind, code, subject }) => [severity, code ?? kind, subject]),
  ]);
}

/** Whether a majority reports this machine as lost. Its report must stay, because it knows more. */
export function isCoveredBy(state: SiteState, previous: Report, now: number): boolean {
  return (
    !state.hasQuorum &&
    previous.hasQuorum &&
    previous.clusterId === state.clusterId &&
    Math.abs(now - previous.time) < previous.intervalSeconds * 1_500 &&
    !previous.machines.some(({ name, isOnline }) => name === state.reporter && isOnline)
  );
}

/** @param ownTime the time on the site's own clock */
export function completeReport(report: Report, previous: Report | null, ownTime: number): Report {
  const earlier = previous?.clusterId === report.clusterId ? previous : null;
  const problems = [
    ...(report.twin === null ? [] : [twinProblem(report.twin)]),
    // This problem has ended when a report arrives.
    ...report.problems.filter(({ code }) => code !== 'ReportNotSent'),
    ...clockProblems(Math.round((ownTime - report.time) / 60_000)),
  ];
  const title = `The site has ${problems.length - maxProblems} more problems.`;
  const rest: Problem = { kind: 'StatusWarning', code: 'ListShortened', severity: 'info', title, advice: '' };
  return {
    ...report,
    problems: [
      ...problems.slice(0, maxProblems).map(redact),
      ...(problems.length > maxProblems ? [rest] : []),
    ],
    configuration: report.hasQuorum ? report.configuration : (earlier?.configuration ?? null),
    request: latestOutcome([report.request, earlier?.request ?? null]),
    requests: recentRequests([...(report.requests ?? []), ...(earlier?.requests ?? [])], report.time),
  };
}

/** For equal numbers, the first one counts. */
export function latestOutcome(outcomes: readonly (Outcome | null)[]): Outcome | null {
  return outcomes.filter((one) => one !== null).sort((a, b) => b.number - a.number)[0] ?? null;
}

function twinProblem(id: string): Problem {
  return {
    kind: 'TwinSite',
    subject: `Cluster ${id}`,
    isHealth: false,
    severity: 'critical',
    title: `A second cluster (${id}) reports as this site.`,
    advice: 'Switch one of them off, or give it a key of its own: trivet fleet add',
  };
}

function clockProblems(minutes: number): readonly Problem[] {
  if (Math.abs(minutes) <= maxSkewMinutes) return [];
  const amount =
    Math.abs(minutes) > 2_880
      ? `${Math.round(Math.abs(minutes) / 1_440)} days`
      : `${Math.abs(minutes)} minutes`;
  const title = `The site’s clock is ${amount} ${minutes < 0 ? 'behind' : 'ahead of'} the bucket’s.`;
  return [
    {
      kind: 'WrongClock',
      subject: 'Cluster',
      isHealth: false,
      severity: 'warning',
      title,
      advice: 'Check the site’s time servers.',
    },
  ];
}

/** Copies only the fields of the format, so that nothing else leaves the site. */
function redact({
  kind,
  severity,
  title,
  advice,
  code = kind,
  subject,
  isHealth,
  isOfUplink,
  since,
}: Problem): Problem {
  const facts = { kind, severity, code, subject, isHealth, isOfUplink, since };
  // The API's reason for refusing a Secret can quote its values.
  const secret = /^Not applied from [^:]+: Secret\b[^:]*(?=:)/.exec(title)?.[0];
  if (secret) return { ...facts, title: `${secret}.`, advice: 'A support bundle has the reason.' };
  const clean = (text: string) => redactAndCut(text, maxCharacters);
  return { ...facts, title: clean(title), advice: clean(advice) };
}
