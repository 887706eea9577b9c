/** Connects the parts of this folder on one node. */

import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import type { ManifestSource } from '../../config/manifests-schema.ts';
import type { ApiServer } from '../../kubernetes/apiserver/http/api-server.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { type ClientOptions, clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import type { FetchSource } from './fetch/fetched.ts';
import { followSource } from './follow-source.ts';
import { imageManifestsReader, type OwnManifests, shareImageManifests } from './image-manifests.ts';
import { fleetInventory, imageInventory, inventoryOf } from './inventory.ts';
import { hashOfManifests, manifestsFile } from './manifest-list.ts';
import { runManifests } from './run-manifests.ts';
import { runSources } from './run-sources.ts';
import { readWarnings } from './source-status.ts';

export interface OpenManifestsOptions extends Pick<OwnManifests, 'isImage' | 'sources'> {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly clock: Clock;
  readonly log: Log;
  /**
   * Returns the sources from `trivet config set`; null if none are set. They replace the sources in the
   * machines' own configuration.
   */
  readonly clusterSources: () => readonly ManifestSource[] | null;
  readonly fetchSource: FetchSource;
  /** The file with the image's manifests. Default: `manifestsFile`. */
  readonly file?: string;
}

export interface Manifests {
  /** A hash of the image's manifests and sources; null if it has none. */
  readonly hash: string | null;
  /** Keeps the manifests applied, until `context.signal` aborts. Writes only through `server`. */
  readonly lead: (context: ControllerContext, server: ClientOptions['server']) => void;
  /** Returns a sentence for each problem. Works on every node, not only on the leader. */
  readonly warnings: () => Promise<readonly string[]>;
  readonly stop: () => void;
}

export function openManifests(options: OpenManifestsOptions): Manifests {
  const { server, clock, log, isImage, sources, file = manifestsFile } = options;
  const own = { file, sources, isImage, hash: isImage ? hashOfManifests(file, sources) : null };
  const client = clientOf(server, imageInventory);
  const stopping = new AbortController();
  void shareImageManifests(client, own, { clock, log, signal: stopping.signal });
  // The leader also keeps its warnings in memory, because a full datastore cannot store them.
  const ownWarnings = new Map<ManifestSource, string>();
  return {
    hash: own.hash,
    lead: (context, tracked) => lead(context, { ...options, server: tracked }, own, ownWarnings),
    warnings: async () => [...new Set([...(await readWarnings(client)), ...ownWarnings.values()])],
    stop: () => stopping.abort(),
  };
}

function lead(
  context: ControllerContext,
  { server, clusterSources, fetchSource }: OpenManifestsOptions,
  own: OwnManifests,
  warnings: Map<ManifestSource, string>,
): void {
  const client = clientOf(server, imageInventory);
  const readImage = imageManifestsReader(client, own, context.log);
  const ofImage = async () => {
    const nodes = context.informers.of(resources.nodes);
    await nodes.synced;
    return await readImage(nodes.lister.all());
  };
  const sources = async () => clusterSources() ?? (await ofImage())?.sources ?? null;
  const list = async () => (await ofImage())?.list ?? null;
  const inventories = async (): Promise<readonly string[]> => [
    ...((await list())?.objects.length ? [imageInventory] : []),
    ...((await sources()) ?? []).map(({ name }) => inventoryOf(name)),
    fleetInventory,
  ];
  void runManifests(context, { inventory: imageInventory, inventories, client, list });
  void runSources(context, {
    client,
    sources,
    follow: (task, source) =>
      followSource(task, {
        source,
        inventories,
        fetchSource,
        client: clientOf(server, inventoryOf(source.name)),
        onWarning: (warning) =>
          void (warning === null ? warnings.delete(source) : warnings.set(source, warning)),
      }),
  });
}

/** The inventory's name becomes the field manager, so that each source owns the fields that it applies. */
function clientOf(server: ClientOptions['server'], inventory: string): ApiClient {
  return clientAs({ server, userAgent: `${inventory}/1` }, masterUser);
}
