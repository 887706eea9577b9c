/** Connects the parts of this folder on one node. */

import path from 'node:path';
import type { Served } from '../../admin/methods.ts';
import type { Clock } from '../../base/clock.ts';
import { existsSync, watch } from '../../base/host/files.ts';
import type { Log } from '../../base/logging/log.ts';
import type { Problem } from '../../base/problems/problem.ts';
import type { Input } from '../../base/repeat.ts';
import type { ManifestSource } from '../../config/manifests-schema.ts';
import type { ApiServer } from '../../kubernetes/apiserver/http/api-server.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { type ClientOptions, clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import { fleetInventory, imageInventory, inventoryOf } from './apply/inventory.ts';
import { methods } from './methods.ts';
import type { FetchSource } from './read/fetch/fetched.ts';
import { followSource } from './read/follow-source.ts';
import {
  imageManifestsReader,
  isDisturbed,
  type OwnManifests,
  readEarlierList,
  shareImageManifests,
} from './read/image-manifests.ts';
import { hashOfManifests, manifestsFile } from './read/manifest-list.ts';
import { runSources } from './read/run-sources.ts';
import { readProblems } from './read/source-status.ts';
import { runManifests } from './run-manifests.ts';
import { answerAboutReleases } from './state/requests.ts';
import type { TrialSites } from './trial/trial-site.ts';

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
  readonly siteOf: TrialSites['of'];
  readonly snapshots: TrialSites['snapshots'];
  readonly clusterName: () => string;
  /** The file with the image's manifests. Default: `manifestsFile`. */
  readonly file?: string;
}

export interface Manifests {
  /** A hash of the image's manifests and sources; null if it has none. */
  readonly hash: string | null;
  /** Keeps the manifests applied, until `context.signal` aborts. Writes only through `server`. */
  readonly lead: (context: ControllerContext, server: ClientOptions['server']) => void;
  /** Works on every node, not only on the leader. */
  readonly problems: () => Promise<readonly Problem[]>;
  readonly methods: Served;
  readonly stop: () => void;
}

export function openManifests(options: OpenManifestsOptions): Manifests {
  const { server, clock, log, isImage, sources, file = manifestsFile } = options;
  const own = { file, sources, isImage, hash: isImage ? hashOfManifests(file, sources) : null };
  const client = clientOf(server, imageInventory);
  const stopping = new AbortController();
  void shareImageManifests(client, own, { clock, log, signal: stopping.signal });
  // The leader also keeps its warnings in memory, because a full datastore cannot store them.
  const ownWarnings = new Map<ManifestSource, Problem>();
  return {
    hash: own.hash,
    lead: (context, tracked) => lead(context, { ...options, server: tracked }, own, ownWarnings),
    problems: async () => {
      const all = [...(await readProblems(client)), ...ownWarnings.values()];
      return [...new Map(all.map((one) => [one.key, one])).values()];
    },
    methods: methods.serve({
      'update.release': (params) =>
        answerAboutReleases(client, params, { ...options, signal: stopping.signal }),
    }),
    stop: () => stopping.abort(),
  };
}

function lead(
  context: ControllerContext,
  { server, clusterSources, fetchSource, siteOf }: OpenManifestsOptions,
  own: OwnManifests,
  warnings: Map<ManifestSource, Problem>,
): void {
  const client = clientOf(server, imageInventory);
  const readImage = imageManifestsReader(client, own, context.log);
  const site = siteOf(context);
  const nodes = context.informers.of(resources.nodes);
  const ofImage = async () => {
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
  const restarts = {
    // A developer waits for a local cluster, whose pods start quickly.
    calmSeconds: own.isImage ? 300 : 30,
    isDisturbed: () => isDisturbed(nodes.lister.all()),
    earlier: () => readEarlierList(client),
  };
  const watches = own.isImage ? [] : [fileChanges(own.file)];
  void runManifests(context, {
    inventory: imageInventory,
    inventories,
    client,
    list,
    site,
    restarts,
    watches,
  });
  void runSources(context, {
    client,
    sources,
    follow: (task, source) =>
      followSource(task, {
        source,
        site,
        inventories,
        fetchSource,
        client: clientOf(server, inventoryOf(source.name)),
        onWarning: (warning) =>
          void (warning === null ? warnings.delete(source) : warnings.set(source, warning)),
      }),
  });
}

/** Notices at once when `trivet up` replaces the file of manifests on a running node. */
function fileChanges(file: string): Input {
  return {
    listen: (onChange, signal) => {
      try {
        if (existsSync(file))
          watch(path.dirname(file), { signal, persistent: false }, onChange).on('error', onChange);
      } catch {
        // The computer has no watches left. The regular look finds the change later.
      }
    },
  };
}

/** The inventory's name becomes the field manager, so that each source owns the fields that it applies. */
function clientOf(server: ClientOptions['server'], inventory: string): ApiClient {
  return clientAs({ server, userAgent: `${inventory}/1` }, masterUser);
}
