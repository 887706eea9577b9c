/** Decides the state of a site from its report. Pure. */
import { compareVersions } from '../../../runtime/base/version-order.ts';
import { duration } from '../../../runtime/components/dashboard/page/format.ts';
import type { Labels } from '../../../runtime/components/fleet/declaration.ts';
import { originOf } from '../../../runtime/components/fleet/format/orders.ts';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import { maxSkewMilliseconds, type Reading } from '../reports/read-reports.ts';

/** In the order in which sites are shown. */
export const siteStates = [
  'critical',
  'unreadable',
  'silent',
  'warning',
  'missing',
  'healthy',
  'closed',
] as const;
export type SiteState = (typeof siteStates)[number];

export interface SiteStatus {
  readonly name: string;
  /** From `fleet.json`, so that a site cannot leave a filter by itself. */
  readonly labels: Labels;
  readonly state: SiteState;
  /** Why the site needs attention. The most serious reason comes first. */
  readonly reasons: readonly string[];
  /** Advice for a site that works. */
  readonly notes?: readonly string[];
  /** The versions of its machines, the oldest first. */
  readonly versions: readonly string[];
  readonly ageSeconds: number | null;
  /** The last revision that `trivet fleet apply` has published for the site. */
  readonly publishedRevision: number | null;
  readonly report: Report | null;
}

/** A site is silent after this many intervals without a report, but not before a minute has passed. */
const maxMissedReports = 3;

export function needsAttention({ state }: SiteStatus): boolean {
  return state !== 'healthy' && state !== 'closed';
}

/** Closing excuses only silence, so that a forgotten mark hides no problem of a running site. */
export function assessSite(reading: Reading, nowMilliseconds: number): SiteStatus {
  const [status, { closed }] = [assessReading(reading, nowMilliseconds), reading.site];
  if (closed === undefined || Date.parse(closed.until ?? '') <= nowMilliseconds) return status;
  if (status.state !== 'silent' && status.state !== 'missing') return status;
  return { ...status, state: 'closed', reasons: [`Closed until ${closed.until ?? 'further notice'}.`] };
}

function assessReading(reading: Reading, nowMilliseconds: number): SiteStatus {
  const { name, labels, published } = reading.site;
  const publishedRevision = published?.revision ?? null;
  const unknown = { name, labels, versions: [], ageSeconds: null, publishedRevision, report: null };
  if (reading.kind !== 'read' && reading.kind !== 'unread' && reading.site.keys?.rotation?.isReplaced)
    return { ...unknown, state: 'silent', reasons: ['Its replacement has not reported yet.'] };
  if (reading.kind === 'missing')
    return {
      ...unknown,
      state: 'missing',
      reasons: ['The site has never reported, or its report was deleted.'],
    };
  if (reading.kind !== 'read') return { ...unknown, state: 'unreadable', reasons: [reading.reason] };
  const { report } = reading;
  const ageSeconds = Math.max(0, Math.round((nowMilliseconds - report.time) / 1000));
  const findings = [
    ['silent', explainSilence(report, nowMilliseconds)],
    ['critical', criticalReasons(report)],
    ['warning', warningReasons(report, publishedRevision)],
  ] as const;
  return {
    ...unknown,
    state: findings.find(([, reasons]) => reasons.length > 0)?.[0] ?? 'healthy',
    reasons: findings.flatMap(([, reasons]) => reasons),
    versions: [...new Set(report.machines.map(({ version }) => version))]
      .filter(Boolean)
      .sort(compareVersions),
    ageSeconds,
    report,
  };
}

function explainSilence({ time, intervalSeconds }: Report, nowMilliseconds: number): readonly string[] {
  // A report from the future would look fresh until its date, even if the site is down.
  if (time > nowMilliseconds + maxSkewMilliseconds || time < Date.UTC(2020))
    return [
      `The report is dated ${new Date(time).toISOString()}, so its age is unknown: check the bucket’s clock.`,
    ];
  const ageSeconds = (nowMilliseconds - time) / 1000;
  return ageSeconds > Math.max(60, maxMissedReports * intervalSeconds)
    ? [`No report for ${duration(ageSeconds)}.`]
    : [];
}

function criticalReasons(report: Report): readonly string[] {
  const titles = titlesOf(report, 'critical');
  if (titles.length > 0) return titles;
  if (!report.hasQuorum) return ['The cluster has no quorum.'];
  return report.twin === null ? [] : ['Two clusters report under this name.'];
}

function warningReasons(report: Report, published: number | null): readonly string[] {
  const { configuration, hasQuorum } = report;
  const isBehind =
    hasQuorum && published !== null && !(configuration?.isApplied && configuration.revision >= published);
  const trial = configuration?.revision === published ? describeTrial(trialOf(report)) : null;
  const isScheduled = configuration?.revision === published && waitsForWindow(report);
  return [
    ...titlesOf(report, 'warning'),
    ...(isBehind && !isScheduled
      ? [`Revision ${published} of the configuration is ${trial ?? 'not applied yet'}.`]
      : []),
  ];
}

/** Whether the release of the site's configuration waits for a window. */
export function waitsForWindow({ configuration, problems }: Report): boolean {
  const release = `Release ${originOf(configuration?.release ?? configuration?.revision ?? 0)}`;
  return problems.some(({ code, subject }) => code === 'ReleaseScheduled' && subject === release);
}

/** The outcome of a release's trial, or ''. The default is the release of the site's configuration. */
export function trialOf(
  { configuration, releases }: Report,
  wanted = originOf(configuration?.release ?? configuration?.revision ?? 0),
): string {
  return releases?.find(({ origin }) => origin === wanted)?.outcome ?? '';
}

/** Names the outcomes in which a release has its objects, but has not passed. Returns null for the others. */
export function describeTrial(outcome: string): string | null {
  if (outcome === 'trial') return 'on trial';
  return outcome === 'stopped' ? 'in use after a failed trial' : null;
}

function titlesOf({ problems }: Report, wanted: 'critical' | 'warning'): readonly string[] {
  return problems.filter(({ severity }) => severity === wanted).map(({ title }) => title);
}
