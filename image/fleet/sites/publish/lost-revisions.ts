/** Finds the sites that run a revision which the bucket has lost. No other guard can judge their changes. */

import { maxFileBytes, pathOf } from '../../../../runtime/components/fleet/format/layout.ts';
import { configurationSchema } from '../../../../runtime/components/fleet/format/orders.ts';
import { openReport } from '../../../../runtime/components/fleet/format/report.ts';
import { referencesOf, titleOf } from '../../../../runtime/components/manifests/objects/references.ts';
import type { SiteEntry } from '../fleet-directory.ts';
import { downloadOrder, type FleetAccess, openOrder } from '../order-files.ts';
import { objectsOf } from '../plan-configuration.ts';
import type { SiteRenderer } from '../render/site-renderer.ts';
import type { Comparison } from './compare-site.ts';
import type { GitHistory } from './git-history.ts';
import { nameSites } from './guards.ts';

/** A directory outside Git may repair the file, if it has seen the site's revision, and looks complete. */
export async function hasLostRevision(
  access: FleetAccess,
  renderer: SiteRenderer,
  history: GitHistory,
  { site, found }: Comparison,
): Promise<boolean> {
  const running = found > 0 ? 0 : await readRunningRevision(access, site);
  if (running === 0) return false;
  if (running > (site.published?.revision ?? 0)) return true;
  // A clone has the revision's number without the ignored Secrets, whose users may be in the image.
  if (await history.isTracked()) return true;
  // The command that has left only keys has also noted the site's revision, so `published` proves nothing.
  const { file } = await downloadOrder(access, 'configuration', site);
  if (file !== null && openOrder(access, 'configuration', site, file, configurationSchema)) return true;
  const objects = objectsOf(await renderer.contentOf(site));
  const titles = new Set(objects.map(titleOf));
  return objects.some((object) => referencesOf(object).some(({ title }) => !titles.has(title)));
}

/** Resolves with 0 if the site has none, and with infinity if it is unknown. */
async function readRunningRevision({ bucket, reader }: FleetAccess, site: SiteEntry): Promise<number> {
  const unknown = site.published === undefined ? 0 : Infinity;
  try {
    const file = await bucket.get(pathOf('report', site.name), maxFileBytes.report);
    if (file === null) return 0;
    const { hasQuorum, configuration } = openReport(file, site, reader);
    return hasQuorum ? (configuration?.revision ?? 0) : unknown;
  } catch {
    return unknown;
  }
}

export function explainLostRevisions(lost: readonly Comparison[]): string | null {
  if (lost.length === 0) return null;
  const names = nameSites(lost.map(({ site }) => site.name));
  return `The bucket has no valid copy of the revision that ${names} may be running. Objects that your folders lack are removed without a check.`;
}
