/** Formats a fleet and a site for the terminal. Pure. */
import { alignColumns } from '../../../runtime/cli/align-columns.ts';
import { count, duration } from '../../../runtime/components/dashboard/page/format.ts';
import type { SiteStatus } from './assess-site.ts';
import { describeCounts, type FleetStatus } from './fleet-status.ts';
import { printable, printableLines } from './printable.ts';
import { detailsOf } from './site-details.ts';

/** Further sites are shown only with `--all`, so that the summary stays on the screen. */
const maxRows = 40;

export function formatFleet(status: FleetStatus, { showsAll }: { readonly showsAll: boolean }): string {
  const { sites, versions, warnings } = status;
  const troubled = sites.filter(({ state }) => state !== 'healthy');
  const shown = showsAll ? sites : troubled.slice(0, maxRows);
  const lines = [describeCounts(status)];
  if (versions.length > 0)
    lines.push(
      `Versions: ${versions.map((one) => `${printable(one.version, 64)} (${count(one.sites, 'site')})`).join(', ')}`,
    );
  lines.push(...warnings.map((warning) => `Warning: ${warning}`));
  if (shown.length === 0) return printableLines(lines);
  const table = alignColumns([
    ['SITE', 'STATE', 'REPORTED', 'VERSION', 'ONLINE', 'PROBLEM'],
    ...shown.map(rowOf),
  ]);
  const hidden = troubled.length - shown.length;
  return printableLines([...lines, '', ...table, ...(hidden > 0 ? [`… and ${hidden} more: add --all`] : [])]);
}

export function formatSite(site: SiteStatus): string {
  const rows = detailsOf(site).flatMap(([term, lines]) =>
    lines.map((line, index) => [index === 0 ? term : '', printable(line)]),
  );
  return printableLines(alignColumns([['Site', site.name], ['State', site.state], ...rows]));
}

function rowOf({ name, state, ageSeconds, versions, report, reasons }: SiteStatus): readonly string[] {
  return [
    name,
    state,
    ageSeconds === null ? '-' : `${duration(ageSeconds)} ago`,
    printable(versions.join(', '), 40) || '-',
    report === null || state === 'silent'
      ? '-'
      : `${report.machines.filter(({ isOnline }) => isOnline).length}/${report.machines.length}`,
    `${printable(reasons[0] ?? '', 160)}${reasons.length > 1 ? ` (+${reasons.length - 1})` : ''}`,
  ];
}
