/**
 * A typed client of containerd's CRI: `client.runPodSandbox({ config })`. All calls throw `CriError`.
 *
 * Calls that stop or remove something can be repeated. `runPodSandbox` and `createContainer` cannot be
 * repeated safely, because containerd refuses a name that is already in use.
 */

import { sleep } from '../../../base/host/time.ts';
import { CriError } from './cri-error.ts';
import { type CriDraft, type CriMessage, criMethod } from './cri-messages.ts';
import { type CallOptions, GrpcSocket, type Method } from './grpc-socket.ts';
import { type RelayingHelper, throughHelper } from './lasting-connection.ts';

const runtimeMethods = [
  'version',
  'status',
  'runPodSandbox',
  'stopPodSandbox',
  'removePodSandbox',
  'podSandboxStatus',
  'listPodSandbox',
  'createContainer',
  'startContainer',
  'stopContainer',
  'removeContainer',
  'listContainers',
  'containerStatus',
  'updateContainerResources',
  'reopenContainerLog',
  'execSync',
  'exec',
  'attach',
  'portForward',
  'containerStats',
  'listContainerStats',
] as const;
const imageMethods = ['imageStatus', 'listImages', 'pullImage', 'removeImage', 'imageFsInfo'] as const;

type MethodName = (typeof runtimeMethods)[number] | (typeof imageMethods)[number];
type Request<M extends MethodName> = CriDraft<`${Capitalize<M>}Request`>;
type Response<M extends MethodName> = CriMessage<`${Capitalize<M>}Response`>;

type Calls = {
  readonly [M in MethodName]: (
    request: Request<M>,
    options?: Pick<CallOptions, 'limitMilliseconds' | 'signal'>,
  ) => Promise<Response<M>>;
};

export interface CriClient extends Calls {
  /**
   * Follows containerd's events about containers until `signal` is aborted. There may be only one reader,
   * because containerd sends each event to only one of its clients.
   */
  readonly containerNews: (signal: AbortSignal) => AsyncIterable<ContainerNews>;
  /**
   * Refuses further starts of containers, and resolves when the present ones are over. containerd kills a
   * program whose start has lost its caller, so that it would run twice, or fail its Job.
   */
  readonly finishStarts: () => Promise<void>;
  readonly close: () => void;
}

/** The default time limit of a call in milliseconds. Upstream's kubelet has the same limits. */
const usualLimit = 2 * 60_000;

/** The time limits that differ from `usualLimit`. Null: no limit, unless the caller sets one. */
const limits: { readonly [M in MethodName]?: (request: Request<M>) => number | null } = {
  runPodSandbox: () => 2 * usualLimit,
  stopContainer: ({ timeout }) => usualLimit + (timeout ?? 0) * 1000,
  execSync: ({ timeout }) => (timeout ? usualLimit + timeout * 1000 : null),
  pullImage: () => null,
};

export type ContainerEvent = CriMessage<'ContainerEventResponse'>;

export type ContainerNews =
  | { readonly kind: 'event'; readonly event: ContainerEvent }
  /**
   * Events may have been lost, so the caller must list all containers. `followContainers` also yields this
   * value first.
   *
   * The caller should also list all containers at regular intervals. If the agent restarts while containerd
   * keeps running, containerd sends the next event to the old agent's connection, and this event is lost
   * (containerd issue 7318).
   */
  | { readonly kind: 'interrupted' };

const method = criMethod('RuntimeService/GetContainerEvents', 'GetEventsRequest', 'ContainerEventResponse');

const connectMilliseconds = 1_000;
const pauseMilliseconds = 100;

/**
 * @param socket the path of containerd's unix socket. The first call connects to it.
 * @param helper with it, the start of a container goes on if this process is killed.
 */
export function openCriClient(socket: string, helper?: RelayingHelper): CriClient {
  const connection = new GrpcSocket(socket);
  const ofStarts =
    helper === undefined ? connection : new GrpcSocket(socket, 'containerd', throughHelper(helper, socket));
  const callOf = (service: string, name: MethodName): unknown => {
    const method = methodOf(service, name);
    const limit = limits[name] as ((request: object) => number | null) | undefined;
    return (request: object, options: CallOptions = {}) => {
      const limitMilliseconds = limit === undefined ? usualLimit : limit(request);
      const route = name === 'startContainer' ? ofStarts : connection;
      return route.call(method, request, { limitMilliseconds, ...options });
    };
  };
  const calls = Object.fromEntries([
    ...runtimeMethods.map((name) => [name, callOf('RuntimeService', name)]),
    ...imageMethods.map((name) => [name, callOf('ImageService', name)]),
  ]) as Calls;
  const starts = new Set<Promise<unknown>>();
  let mayStart = true;
  return {
    ...calls,
    startContainer: async (request, options) => {
      if (!mayStart)
        throw new CriError('unavailable', 'The container is not started, because the agent stops.');
      const start = calls.startContainer(request, options);
      starts.add(start);
      return await start.finally(() => starts.delete(start));
    },
    finishStarts: async () => {
      mayStart = false;
      await Promise.allSettled(starts);
    },
    containerNews: (signal) => followContainers(connection, signal),
    close: () => {
      for (const one of new Set([connection, ofStarts])) one.close();
    },
  };
}

function methodOf(service: string, name: MethodName): Method<object, unknown> {
  const method = `${name[0]!.toUpperCase()}${name.slice(1)}` as Capitalize<MethodName>;
  return criMethod(`${service}/${method}`, `${method}Request`, `${method}Response`);
}

/**
 * Follows containerd's events about containers. containerd queues its events, so the caller also receives
 * events that happened before the call. Ends only when `signal` is aborted. If the connection breaks, waits
 * for containerd and continues.
 */
async function* followContainers(
  connection: GrpcSocket,
  signal: AbortSignal,
): AsyncGenerator<ContainerNews, void, undefined> {
  while (!signal.aborted) {
    if (await connection.isConnected(connectMilliseconds)) {
      try {
        yield { kind: 'interrupted' };
        for await (const event of connection.responses(method, {}, { signal }))
          yield { kind: 'event', event };
      } catch {
        // Ignore the error, because the caller's next call to containerd will report it.
      }
    }
    // Without this pause, the loop would use a whole CPU while containerd refuses connections or calls.
    await sleep(pauseMilliseconds, undefined, { signal }).catch(() => {});
  }
}
