/**
 * Compares a site's rendered configuration with the published one. The result is small, and has no content.
 */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import {
  type Configuration,
  configurationSchema,
} from '../../../../runtime/components/fleet/format/orders.ts';
import { encodeSettings, maxPartCharacters, partOf } from '../../../../runtime/config/cluster-settings.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { SiteEntry } from '../fleet-directory.ts';
import { findDroppedImages } from '../images/image-list.ts';
import { type FleetAccess, followsPeople, readOrder, sealOrder } from '../order-files.ts';
import { type Content, changesRelease, describeChanges } from '../plan-configuration.ts';
import { findRemovals } from './find-removals.ts';

export interface Comparison {
  readonly site: SiteEntry;
  /** The revision in the bucket; 0 if there is none. */
  readonly found: number;
  /** Only the revision is known if the published configuration names no source. */
  readonly source: NonNullable<Configuration['source']>;
  /** Lines for people. */
  readonly changes: readonly string[];
  readonly changesReaders: boolean;
  readonly isCurrent: boolean;
  /** Whether published settings or manifests change. Only such changes wait for a wave. */
  readonly isRelease: boolean;
  /** A hash of the new settings and manifests. */
  readonly digest: string;
  readonly removals: readonly string[];
}

export const readersChange = '~ readers';
/** Smaller content fits into a file even without compression. */
const safeCharacters = 64 * 1024;

/** Rejects with `BuildError`, `FleetError` or `DownloadError`. */
export async function compareSite(
  access: FleetAccess,
  site: SiteEntry,
  content: Content,
): Promise<Comparison> {
  const before = await readOrder(access, 'configuration', site, configurationSchema);
  checkSize(access, site, content);
  const found = before?.revision ?? 0;
  const hasOtherReaders = before !== null && !isDeepStrictEqual(before.readers, content.readers);
  const changesReaders = hasOtherReaders && !(await followsPeople(access, site));
  const changes = describeChanges(
    changesReaders ? before : before && { ...before, readers: content.readers },
    content,
  );
  // Without `published`, the file may be encrypted for an earlier site of this name.
  const isKnown = site.published
    ? found >= site.published.revision
    : before?.source?.siteKey === firstKeyOf(site);
  const { labels: _labels, readers: _readers, ...release } = content;
  return {
    site,
    found,
    changes,
    source: before?.source ?? { revision: found },
    isCurrent: changes.length === 0 && isKnown,
    isRelease: before !== null && changesRelease(before, content),
    changesReaders,
    digest: hash('sha256', JSON.stringify(release), 'base64url').slice(0, 11),
    removals:
      before === null ? [] : [...findRemovals(before, content), ...findDroppedImages(before, content)],
  };
}

export function firstKeyOf({ keys, signingKey }: SiteEntry): string {
  return keys?.origin ?? signingKey;
}

function checkSize(access: FleetAccess, site: SiteEntry, content: Content): void {
  for (const [part, fields] of Map.groupBy(Object.entries(content.settings), ([key]) => partOf(key)))
    if (encodeSettings(Object.fromEntries(fields)).length > maxPartCharacters[part])
      throw new BuildError(
        'publish',
        `The ${part} of ${site.name} have more than ${maxPartCharacters[part]} characters: shorten them.`,
      );
  if (content.manifests.length > safeCharacters)
    sealOrder(access, 'configuration', site, {
      ...content,
      revision: Number.MAX_SAFE_INTEGER,
    });
}
