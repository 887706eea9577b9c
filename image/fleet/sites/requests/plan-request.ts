/** Decides which machine gets a request, and whether the site has taken one. Pure. */
import type { SiteRequest } from '../../../../runtime/components/fleet/format/orders.ts';
import type { Outcome, Report } from '../../../../runtime/components/fleet/format/report.ts';
import { isReading, waitingActions } from '../../../../runtime/components/fleet/format/requests.ts';
import { BuildError } from '../../../base/build-error.ts';
import { isOutdated, updateAdvice } from '../../reports/outdated-sites.ts';
import { printable } from '../../status/printable.ts';
import type { Slot } from './site-files.ts';

export function chooseMachine(report: Report, action: string, wanted: string | undefined) {
  const { site, machines, reporter } = report;
  if (isOutdated(report)) throw new BuildError('publish', `${site}: ${updateAdvice}`);
  const name = wanted ?? (action === 'restart' && machines.length > 1 ? null : reporter);
  const same = machines.filter((one) => one.name === name);
  const found = same.find(({ isOnline }) => isOnline) ?? same[0];
  if (found === undefined)
    throw new BuildError(
      'usage',
      `--machine must name a machine of ${site}: ${printable(machines.map((one) => one.name).join(', '))}`,
    );
  if (found.isWitness)
    throw new BuildError(
      'usage',
      `${printable(found.name)} is a witness, which takes no requests: name another machine with --machine.`,
    );
  if (found.isOnline || waitingActions.includes(action)) return found;
  throw new BuildError('publish', `${printable(found.name)} is offline: leave out --machine.`);
}

/** Returns the encrypted passwords of the site's backups. Only a site that waits for them gets one. */
export function copiesForRestore({ site, problems, backup }: Report): readonly string[] {
  if (!problems.some(({ code }) => code === 'AwaitsRestore' || code === 'RestoringSite'))
    throw new BuildError(
      'publish',
      `${site} does not wait for a restore, and this request never replaces the data of a running site. For new machines, run: trivet fleet replace ${site}`,
    );
  if (backup?.access) return backup.access.copies;
  throw new BuildError(
    'publish',
    `No report of ${site} names its backups. Run "trivet restore --from ADDRESS" at the site, or through remote access.`,
  );
}

/** An outcome without an ID is known by its number. */
export function isAbout(request: SiteRequest, { id, number }: Pick<Outcome, 'id' | 'number'>): boolean {
  return id === undefined ? number === request.number : id === request.id;
}

export function outcomesIn({ request, requests = [] }: Report): readonly Outcome[] {
  return request === null || requests.some(({ number }) => number === request.number)
    ? requests
    : [request, ...requests];
}

/** Returns the request that the site has yet to take, and that a new one would destroy. */
export function openRequestOf({ request, tag }: Slot, report: Report, now: number): SiteRequest | null {
  if (request === null || request.clusterId !== report.clusterId || request.expiresAt <= now) return null;
  const machine = report.machines.find(({ id }) => id === request.machineId);
  // The command that waits for such a request asks another machine.
  const isStranded = !machine?.isOnline && isReading(request) && !waitingActions.includes(request.action);
  if (machine === undefined || isStranded || (tag && tag === report.unreadRequest?.tag)) return null;
  const ends = (one: Outcome) =>
    isAbout(request, one) || (one.number >= request.number && (one.machineId ?? machine.id) === machine.id);
  return outcomesIn(report).some(ends) ? null : request;
}

export function titleOf({ number, action, operator }: SiteRequest): string {
  return printable(`request ${number} (${action}, from ${operator})`);
}
