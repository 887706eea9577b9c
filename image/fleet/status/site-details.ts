/** Describes one site, for `trivet fleet show` and for the page. The texts are not escaped yet. Pure. */
import { bytes, duration } from '../../../runtime/components/dashboard/page/format.ts';
import { formatLabels } from '../../../runtime/components/fleet/declaration.ts';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import { describeTrial, type SiteStatus, trialOf } from './assess-site.ts';
import { type Application, buildOf, namesOf } from './overview.ts';

type Detail = readonly [term: string, lines: readonly string[]];

export function detailsOf({
  labels,
  reasons,
  notes = [],
  report,
  ageSeconds,
}: SiteStatus): readonly Detail[] {
  const advice = new Map(report?.problems.map((problem) => [problem.title, problem.advice]));
  const details: readonly Detail[] = [
    ['Problems', reasons.map((reason) => `${reason} ${advice.get(reason) ?? ''}`.trim())],
    ['Keys', notes],
    ['Labels', [formatLabels(labels).join(', ')]],
    ...(report === null ? [] : reportDetails(report, ageSeconds ?? 0)),
  ];
  return details
    .map(([term, lines]): Detail => [term, lines.filter(Boolean)])
    .filter(([, lines]) => lines.length > 0);
}

export function formatTime(time: number | string): string {
  return `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

function reportDetails(report: Report, ageSeconds: number): readonly Detail[] {
  const { updates, backup, configuration, request } = report;
  const isAlone =
    report.machines.length === 1 && !report.problems.some(({ code }) => code === 'MachineMissing');
  const lesser = isAlone ? 'a single machine' : 'not highly available';
  const availability = report.isHighlyAvailable ? 'highly available' : lesser;
  const applied = (isApplied: boolean, origin?: string): string =>
    describeTrial(trialOf(report, origin)) ?? (isApplied ? 'applied' : 'not applied');
  return [
    ['Reported', [`${duration(ageSeconds)} ago by ${report.reporter}, at ${formatTime(report.time)}`]],
    [
      'Cluster',
      [
        list(
          report.clusterId,
          `Kubernetes ${report.kubernetes}`,
          report.hasQuorum ? availability : 'no quorum',
        ),
      ],
    ],
    ['Machines', report.machines.map(describeMachine)],
    ['Applications', report.applications?.map(describeApplication) ?? []],
    ['Updates', updates ? describeUpdates(updates) : []],
    ['Addons', [list(...report.addons.map(({ name, state }) => `${name} (${state})`))]],
    [
      'Manifests',
      report.manifests.map(
        ({ name, origin, isApplied }) => `${name}: ${list(applied(isApplied, origin), origin)}`,
      ),
    ],
    [
      'Configuration',
      configuration ? [`revision ${configuration.revision}, ${applied(configuration.isApplied)}`] : [],
    ],
    ['Last backup', backup ? [backup.completeAt === null ? 'none yet' : formatTime(backup.completeAt)] : []],
    [
      'Last request',
      request ? [`${request.action} (number ${request.number}): ${request.state}`, request.text] : [],
    ],
    ['Notes', report.problems.filter(({ severity }) => severity === 'info').map(({ title }) => title)],
  ];
}

function describeApplication(application: Application): string {
  const { name, images, running } = application;
  const [wanted, found] = [images, running].map((some) => list(...namesOf(application, some)));
  if (list(...running) === list(...images)) return `${name}: ${wanted}`;
  return `${name}: ${wanted} (runs ${found === wanted ? `another build ${buildOf(running)}` : found || 'nothing'})`;
}

function describeMachine({
  name,
  role,
  isOnline,
  version,
  trivet,
  system,
  disk,
  isWitness,
}: Report['machines'][number]): string {
  return `${name}: ${list(
    isOnline ? 'online' : 'offline',
    role,
    isWitness === true && 'witness',
    system ? `${system.name} ${version}` : version,
    trivet !== undefined && trivet !== version && `Trivet ${trivet}`,
    system?.state === 'trial' && 'on trial',
    disk && `${bytes(disk.freeBytes)} of ${bytes(disk.sizeBytes)} free`,
  )}`;
}

function describeUpdates({
  channel,
  paused,
  pin,
  text,
  failures,
  skipped,
}: NonNullable<Report['updates']>): readonly string[] {
  return [
    list(channel && `channel ${channel}`, paused && 'paused', pin && `pinned to ${pin}`),
    text,
    ...failures.map(({ version, node, reason }) => `${version} failed on ${node}. ${reason}`),
    ...skipped.map(({ version, node, reason }) => `${node} skipped ${version}. ${reason}`),
  ];
}

function list(...parts: readonly (string | false | null)[]): string {
  return parts.filter(Boolean).join(', ');
}
