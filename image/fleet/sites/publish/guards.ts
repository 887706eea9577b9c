/** The reasons for which `trivet fleet apply` publishes nothing, or leaves a site out. */
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { isOutdated } from '../../reports/outdated-sites.ts';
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

/** Returns the sites that have changes, but whose Trivet is too old for them. */
export async function findOutdatedSites(
  { directory, fleet }: FleetAccess,
  compared: readonly Comparison[],
  warn: (text: string) => void,
): Promise<readonly string[]> {
  const sites = compared.filter(({ isCurrent }) => !isCurrent).map(({ site }) => site);
  if (sites.length === 0) return [];
  const { readings } = await readReports(directory, fleet, { sites }).catch((error: unknown) => {
    warn(`The sites’ versions of Trivet are unknown. ${messageOf(error)}`);
    return { readings: [] };
  });
  return readings.flatMap((one) => (one.kind === 'read' && isOutdated(one.report) ? one.site.name : []));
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
