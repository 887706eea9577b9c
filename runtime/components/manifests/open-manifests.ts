/** Connects the parts of this folder on one node. */

import path from 'node:path';
import { existsSync, watch } from '../../base/host/files.ts';
import type { Problem } from '../../base/problems/problem.ts';
import type { Input } from '../../base/repeat.ts';
import type { ManifestSource } from '../../config/manifests-schema.ts';
import { annotationOf } from '../../kubernetes/api/objects/object-state.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import type { Informer } from '../../kubernetes/client/machinery/informer.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { ComponentContext, Server } from '../component.ts';
import { systemAnnotation } from '../nodes/system-facts.ts';
import { componentClient } from '../runner/rights.ts';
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
import type { TrialSite } from './trial/trial-site.ts';

export interface OpenManifestsOptions
  extends Pick<OwnManifests, 'isImage' | 'sources'>,
    Pick<ComponentContext, 'server' | 'clock' | 'log' | 'signal'> {
  /**
   * Returns the sources from `trivet config set`; null if none are set. They replace the sources in the
   * machines' own configuration.
   */
  readonly clusterSources: () => readonly ManifestSource[] | null;
  readonly fetchSource: FetchSource;
  readonly siteOf: (term: ControllerContext) => TrialSite;
  readonly snapshots: TrialSite['snapshots'];
  readonly clusterName: () => string;
  /** The file with the image's manifests. Default: `manifestsFile`. */
  readonly file?: string;
}

export function openManifests(options: OpenManifestsOptions) {
  const { server, isImage, sources, file = manifestsFile } = options;
  const own = { file, sources, isImage, hash: isImage ? hashOfManifests(file, sources) : null };
  const client = clientOf(server, imageInventory);
  void shareImageManifests({ ...options, client }, own);
  // The leader also keeps its warnings in memory, because a full datastore cannot store them.
  const ownWarnings = new Map<ManifestSource, Problem>();
  return {
    /** A hash of the image's manifests and sources; null if it has none. */
    hash: own.hash,
    /** Keeps the manifests applied, until `context.signal` aborts. Writes only through `tracked`. */
    lead: (context: ControllerContext, tracked: Server) =>
      lead(context, { ...options, server: tracked }, own, ownWarnings),
    /** Works on every node, not only on the leader. */
    problems: async () => {
      const all = [...(await readProblems(client)), ...ownWarnings.values()];
      return [...new Map(all.map((one) => [one.key, one])).values()];
    },
    methods: methods.serve({
      'update.release': (params) => answerAboutReleases(client, params, options),
    }),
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
  const watches = [own.isImage ? systemChanges(nodes) : fileChanges(own.file)];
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

/** Notices when a machine names the manifests of its image, as it does soon after its first start. */
function systemChanges(nodes: Informer): Input {
  return {
    listen: (onChange) =>
      nodes.listen(({ old, next }) => {
        if (annotationOf(old, systemAnnotation) !== annotationOf(next, systemAnnotation)) onChange();
      }),
  };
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
function clientOf(server: Server, inventory: string): ApiClient {
  return componentClient(server, `${inventory}/1`);
}
