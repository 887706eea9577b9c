/** The reasons for which `trivet fleet apply` publishes nothing. Each function returns a message, or null. */
import type { Report } from '../../../../runtime/components/fleet/format/report.ts';
import { snapshotProtocol } from '../../../../runtime/components/fleet/format/requests.ts';
import { readReports } from '../../reports/read-reports.ts';
import { printable } from '../../status/printable.ts';
import type { Fleet } from '../fleet-directory.ts';
import type { FleetAccess } from '../order-files.ts';
import type { Comparison } from './compare-site.ts';
import type { GitHistory } from './git-history.ts';

/** Further sites and lines are only counted. */
const maxNamed = 8;
const maxLines = 20;

/** A checkout may replace only revisions that it has seen. Equal content replaces nothing. */
export async function explainOutdated(
  { sites }: Fleet,
  compared: readonly Comparison[],
  history: GitHistory,
): Promise<string | null> {
  // A site that was removed and added again has lost its own number.
  const newest = sites.reduce((most, { published }) => Math.max(most, published?.revision ?? 0), 0);
  const ahead: Comparison[] = [];
  for (const one of compared) {
    const isNewer = one.source.revision > (one.site.published?.revision ?? newest);
    if (isNewer && one.changes.length > 0 && !(await history.includes(one.source))) ahead.push(one);
  }
  if (ahead.length === 0) return null;
  const { revision, author = 'somebody', commit } = ahead[0]!.source;
  return [
    `This checkout is outdated: ${printable(author, 64)} has published revision ${revision}, which it lacks. It would change:`,
    ...listBySites(ahead, ({ changes }) => changes),
    commit
      ? `Get the commit ${commit.slice(0, 12)} with "git pull". A shallow clone needs "git fetch --unshallow".`
      : 'Get the files of that revision together with their fleet.json, for example with "git pull".',
  ].join('\n');
}

export function explainRemovals(compared: readonly Comparison[]): string | null {
  const lines = listBySites(compared, ({ removals }) => removals);
  return lines.length === 0 ? null : ['This removes:', ...lines].join('\n');
}

export async function explainOldSites(
  access: FleetAccess,
  compared: readonly Comparison[],
): Promise<string | null> {
  const needy = compared.filter(({ novelty }) => novelty);
  const old = await findOldSites(
    access,
    needy,
    ({ hasQuorum, releases }) => hasQuorum && releases === undefined,
  );
  if (old.length === 0) return null;
  return [
    'Sites with Trivet 0.3.0 would ignore these annotations, which charts can cause:',
    ...listBySites(old, ({ novelty }) => [novelty!]),
    'Update the sites first. Or give the chart its passwords as values, and "upgrades: as-install".',
  ].join('\n');
}

export async function explainNewRules(
  access: FleetAccess,
  compared: readonly Comparison[],
): Promise<string | null> {
  const needy = compared.filter(({ newRule }) => newRule);
  const old = await findOldSites(access, needy, ({ machines }) =>
    machines.some(({ disk, protocol = 0 }) => disk && protocol < snapshotProtocol),
  );
  if (old.length === 0) return null;
  return [
    'Sites with Trivet 0.4.0 or earlier take no snapshots for these rules of the release:',
    ...listBySites(old, ({ newRule }) => [newRule!]),
    'Update the sites first, or remove the rule.',
  ].join('\n');
}

/** Looks only at sites whose manifests change. One that has not reported yet counts as new enough. */
async function findOldSites(
  { directory, fleet }: FleetAccess,
  needy: readonly Comparison[],
  isOld: (report: Report) => boolean,
): Promise<readonly Comparison[]> {
  const changing = needy.filter(({ changes }) => changes.some((one) => /^. [A-Z]/.test(one)));
  if (changing.length === 0) return [];
  const { readings } = await readReports(directory, fleet, { sites: changing.map(({ site }) => site) });
  return changing.filter((_, index) => {
    const reading = readings[index]!;
    return reading.kind === 'read' && isOld(reading.report);
  });
}

export function nameSites(names: readonly string[]): string {
  return (
    names.slice(0, maxNamed).join(', ') +
    (names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '')
  );
}

function listBySites(
  all: readonly Comparison[],
  linesOf: (one: Comparison) => readonly string[],
): readonly string[] {
  const pairs = all.flatMap((one) =>
    [...new Set(linesOf(one))].map((line) => ({ line, name: one.site.name })),
  );
  const lines = [...Map.groupBy(pairs, ({ line }) => line)].map(
    ([line, same]) => `  ${printable(line)} (${nameSites(same.map(({ name }) => name))})`,
  );
  return lines.length > maxLines
    ? [...lines.slice(0, maxLines), `  and ${lines.length - maxLines} more`]
    : lines;
}
