/** `trivet fleet apply`: checks the configuration of every site, and then uploads those that differ. */

import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { newestRelease, serveRelease } from '../../runtime/base/kubernetes-release.ts';
import { messageOf } from '../../runtime/base/message-of.ts';
import { pathOf } from '../../runtime/components/fleet/format/layout.ts';
import { configurationSchema } from '../../runtime/components/fleet/format/orders.ts';
import { encodeSettings, maxPartCharacters, partOf } from '../../runtime/config/cluster-settings.ts';
import { BuildError } from '../build-error.ts';
import { lockFleet, writeFleet } from './change-fleet.ts';
import type { Site } from './fleet-directory.ts';
import { type FleetAccess, nextNumber, openAccess, readOrder, sealOrder } from './order-files.ts';
import {
  type Content,
  describeChanges,
  foldersOf,
  objectsOf,
  planConfiguration,
} from './plan-configuration.ts';
import { type Folder, readFolders } from './read-folders.ts';

export interface PublishOptions {
  readonly isDryRun: boolean;
  readonly force: boolean;
  readonly warn: (text: string) => void;
}

export interface Published {
  readonly revision: number;
  readonly changed: readonly { readonly site: string; readonly changes: readonly string[] }[];
  readonly unchanged: number;
}

const sitesAtOnce = 16;
const retryMilliseconds = 1_000;

export async function publishConfiguration(directory: string, options: PublishOptions): Promise<Published> {
  using locked = await lockFleet(directory);
  const { fleet } = locked;
  const access = await openAccess(directory, fleet);
  const folders = await readFolders(directory, options.warn);
  await checkFolders(access, folders, options);
  // The content is merged again for the upload, because that of all sites may not fit into memory.
  const contentOf = (site: Site) => planConfiguration(site, folders, fleet.readers);
  const compared = await inGroups(fleet.sites, (site) => compare(access, site, contentOf(site), options));
  const revision = nextNumber(compared.flatMap(({ site, found }) => [found, site.published?.revision]));
  const changed = compared
    .filter(({ isCurrent }) => !isCurrent)
    .map(({ site, changes }) => ({ site: site.name, changes }));
  const result = { revision, changed, unchanged: compared.length - changed.length };
  if (options.isDryRun) return result;
  try {
    await inGroups(compared, async ({ site, isCurrent, found }) => {
      if (!isCurrent)
        await upload(
          access,
          pathOf('configuration', site.name),
          sealOrder(access, 'configuration', site, { ...contentOf(site), revision }),
        );
      site.published = { revision: isCurrent ? found : revision };
    });
  } catch (error) {
    const done = fleet.sites.filter(({ published }) => published?.revision === revision).length;
    throw new BuildError(
      'publish',
      `${messageOf(error)} ${done} of ${changed.length} sites were published: repeat the command.`,
    );
  } finally {
    writeFleet(directory, fleet);
  }
  return result;
}

/** S3 servers expect clients to repeat a request after an internal error. */
async function upload({ bucket }: FleetAccess, file: string, content: Buffer): Promise<void> {
  await bucket.put(file, content).catch(() => sleep(retryMilliseconds).then(() => bucket.put(file, content)));
}

async function checkFolders(
  { directory, fleet }: FleetAccess,
  folders: ReadonlyMap<string, Folder>,
  { warn, force }: PublishOptions,
) {
  const used = new Set(['all', ...fleet.sites.flatMap(foldersOf)]);
  for (const name of folders.keys())
    if (!used.has(name)) warn(`${path.join(directory, name)} matches no site in fleet.json.`);
  const manifests = [...folders.values()].flatMap((folder) => folder.manifests);
  if (manifests.length === 0) return;
  serveRelease(newestRelease);
  const faults: string[] = [];
  const { checkManifests } = await import('../application/check-manifests.ts');
  await checkManifests(manifests, { warn, fault: force ? warn : (text) => void faults.push(text) });
  if (faults.length > 0)
    throw new BuildError(
      'recipe',
      [...faults, 'Nothing was published. With --force, these faults are only warnings.'].join('\n'),
    );
}

async function compare(access: FleetAccess, site: Site, content: Content, { force }: PublishOptions) {
  checkSize(access, site, content);
  const before = await readOrder(access, 'configuration', site, configurationSchema);
  if (!force && before !== null && objectsOf(before).length > 0 && objectsOf(content).length === 0)
    throw new BuildError(
      'publish',
      `No folder has manifests for ${site.name}, so it would delete all published objects. Nothing was published. If you mean that, add --force.`,
    );
  const [found, changes] = [before?.revision ?? 0, describeChanges(before, content)];
  // Without `published`, the file may be encrypted for an earlier site of this name.
  const isCurrent = !force && changes.length === 0 && found >= (site.published?.revision ?? Infinity);
  return { site, found, changes, isCurrent };
}

function checkSize(access: FleetAccess, site: Site, content: Content): void {
  for (const [part, fields] of Map.groupBy(Object.entries(content.settings), ([key]) => partOf(key)))
    if (encodeSettings(Object.fromEntries(fields)).length > maxPartCharacters[part])
      throw new BuildError(
        'publish',
        `The ${part} of ${site.name} have more than ${maxPartCharacters[part]} characters: shorten them.`,
      );
  sealOrder(access, 'configuration', site, { ...content, revision: Number.MAX_SAFE_INTEGER });
}

/** After a failure, waits for the rest of the group, so that its results are known. */
async function inGroups<Item, Result>(items: readonly Item[], work: (item: Item) => Promise<Result>) {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += sitesAtOnce) {
    const running = items.slice(at, at + sitesAtOnce).map(work);
    await Promise.allSettled(running);
    results.push(...(await Promise.all(running)));
  }
  return results;
}
