/** The lines of a fleet's summary that the terminal and the page share. They are not escaped yet. Pure. */
import { count } from '../../../runtime/components/dashboard/page/format.ts';
import type { FleetStatus } from './fleet-status.ts';

const maxItems = 4;

/** Joins the first items, and counts the others. */
export function firstOf(items: readonly string[]): string {
  const more = items.length > maxItems ? ` and ${items.length - maxItems} more` : '';
  return items.slice(0, maxItems).join(', ') + more;
}

export function releaseLines(
  { revisions, rollouts, applications }: FleetStatus,
  maxApplications: number,
): readonly (readonly [term: string, text: string])[] {
  const applied = revisions.map(
    (one) =>
      `${one.revision} (applied at ${one.applied} of ${count(one.sites, 'site')}${one.scheduled > 0 ? `, scheduled at ${one.scheduled}` : ''})`,
  );
  const hidden = applications.length - maxApplications;
  return [
    ...(applied.length > 0 ? [['Revisions', firstOf(applied)] as const] : []),
    ...rollouts.map((text) => ['Rollout', text] as const),
    ...applications.slice(0, maxApplications).map(({ name, versions }) => {
      const texts = versions.map((one) => `${one.title || 'no ready pod'} (${count(one.sites, 'site')})`);
      return [name, firstOf(texts)] as const;
    }),
    ...(hidden > 0 ? [['Further applications', String(hidden)] as const] : []),
  ];
}
