/** This node's part in the updates of the cluster (`runtime/components/rollout/`). */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { RolloutAnswer } from '../../admin/protocol.ts';
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import { openInstaller } from '../../components/rollout/install-turn.ts';
import { startOwnMachine } from '../../components/rollout/own-machine.ts';
import { type RolloutParams, readWarnings, serveRollout } from '../../components/rollout/requests.ts';
import {
  type RolloutCluster,
  type RolloutSettings,
  runRollout,
} from '../../components/rollout/run-rollout.ts';
import { openSharedUpdate, serveSharedUpdate } from '../../components/rollout/shared-update.ts';
import { readSource } from '../../components/rollout/source.ts';
import { factsIn, type SourceFacts } from '../../components/rollout/system-facts.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import type { ApiServer } from '../../kubernetes/apiserver/http/api-server.ts';
import type { HttpAnswer } from '../../kubernetes/apiserver/http/exchange.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { type ClientOptions, clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import { devicePaths, type ImageFacts, readImageFacts } from '../../machine/updates/device.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';
import type { ApiSettings } from '../core/core-protocol.ts';

export interface UpdatesOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly config: Pick<ConfigInForce, 'admin' | 'dataDirectory'>;
  readonly cluster: () => RolloutCluster | null;
  readonly settings: () => ApiSettings;
  readonly nodeName: () => string | null;
  /** A hash of the manifests in the image; null if it has none. */
  readonly manifests: string | null;
  readonly clock: Clock;
  readonly log: Log;
}

export interface Updates {
  /** Updates the cluster, until `context.signal` aborts. Writes only through `server`. */
  readonly lead: (context: ControllerContext, server: ClientOptions['server']) => void;
  readonly serve: (params: RolloutParams) => Promise<RolloutAnswer>;
  /** Returns a sentence for each problem. Works on every node. */
  readonly warnings: () => Promise<readonly string[]>;
  /** Serves an update file to another machine that downloads it from this machine. */
  readonly share: (name: string, query: URLSearchParams) => HttpAnswer;
  readonly stop: () => void;
}

const userAgent = 'trivet-updates/1';
const minuteMilliseconds = 60_000;

export function openUpdates(options: UpdatesOptions): Updates {
  const { server, cluster, settings, nodeName, manifests, clock, log } = options;
  const { admin, dataDirectory } = options.config;
  const client = clientAs({ server, userAgent }, masterUser);
  const source = sourceOf(readImage());
  const installer = openInstaller({
    url: source?.url ?? '',
    socket: path.join(path.dirname(admin.socket), 'update.sock'),
    dataDirectory,
    openShared: async (sha256, offset) => {
      const { items } = await client.list({ ...resources.nodes, namespace: '' });
      const holder = items.find(
        (node) => node.metadata.name !== nodeName() && factsIn(node)?.holds === sha256,
      );
      const name = holder?.metadata.name;
      return name === undefined ? null : await openSharedUpdate(server, name, sha256, offset);
    },
    tell: (sentence) => log.info(sentence),
  });
  const own = startOwnMachine({
    client,
    clock,
    log,
    nodeName,
    readSystem: readSystemStatus,
    source,
    manifests,
    ...installer,
    restart: () => writeFileSync(devicePaths.powerRequests.reboot, ''),
  });
  return {
    lead: (context, tracked) =>
      void runRollout(context, {
        cluster,
        settings: () => settingsOf(settings()),
        client: clientAs({ server: tracked, userAgent }, masterUser),
        read: ({ url, channel, root }, { roots, indexNumber }) =>
          readSource({ url, channel, firstRoot: root, knownRoots: roots, indexNumber }),
      }),
    serve: (params) => serveRollout(client, params),
    warnings: async () => (source === null ? [] : await readWarnings(client)),
    share: (name, query) => serveSharedUpdate(installer.directory, name, query),
    stop: own.stop,
  };
}

/**
 * Returns null if this machine does not run a Trivet image, or if the image is damaged. `status` reports the
 * damage.
 */
export function readImage(): ImageFacts | null {
  try {
    return readImageFacts();
  } catch {
    return null;
  }
}

function sourceOf(image: ImageFacts | null): SourceFacts | null {
  if (image?.updateSource === undefined || image.updateRoot === undefined) return null;
  return { url: image.updateSource, channel: image.updateChannel ?? 'stable', root: image.updateRoot };
}

function settingsOf({ updates }: ApiSettings): RolloutSettings {
  const { automatic, windows, timeZone, drainMinutes, strict, settleMinutes } = updates;
  return {
    automatic,
    windows,
    timeZone,
    rules: {
      drainMilliseconds: drainMinutes * minuteMilliseconds,
      isStrict: strict,
      settleMilliseconds: settleMinutes * minuteMilliseconds,
    },
  };
}
