/** Answers requests for the logs and processes of pods that run on this node. */
import path from 'node:path';
import { namesIn } from '../../../base/files/optional-files.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import type { HttpAnswer, HttpRequest } from '../../apiserver/http/exchange.ts';
import { readFlag } from '../../apiserver/request/flags.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { type CriMessage, cri } from '../engine/cri-messages.ts';
import { openStream, type StreamRequest } from '../engine/streams.ts';
import { type LogOptions, streamLog } from '../logs/stream-log.ts';
import { reportedStatus } from '../plan/observed.ts';
import { podUidLabel } from '../pods/labels.ts';
import { logPath, type PodDirectories, podPathsOf } from '../pods/paths.ts';
import { chooseContainer } from './choose-container.ts';

export interface LocalPods {
  readonly engine: CriClient;
  readonly directories: PodDirectories;
  readonly nowMilliseconds: () => number;
  /** Opens a connection to the engine's stream server. Default: TCP. */
  readonly connect?: StreamRequest['connect'];
}

type Container = CriMessage<'Container'>;

/** @throws ApiError */
export async function serveLog(local: LocalPods, pod: Pod, { query }: HttpRequest): Promise<HttpAnswer> {
  const options = readLogOptions(query, local.nowMilliseconds());
  const name = chooseContainer(pod, query.get('container') ?? '');
  const isPrevious = readFlag(query, 'previous');
  const { logs } = podPathsOf(local.directories, pod);
  const runs = await runsOf(local, pod, name);
  const known = runs.map(({ id, metadata }) => ({ id, restarts: metadata?.attempt ?? 0 }));
  // While a container waits for its restart, the previous run is the one that has just crashed.
  const hasCrashed =
    reportedStatus(pod, name)?.lastState?.terminated?.containerID === `containerd://${known[0]?.id}`;
  const run = (known.length > 0 ? known : removedRuns(path.join(logs, name)))[
    isPrevious && !hasCrashed ? 1 : 0
  ];
  if (run === undefined) throw noLog(pod, name, isPrevious);
  const file = path.join(logs, logPath(name, run.restarts));
  const hasEnded = async (): Promise<boolean> => {
    const { status } = await local.engine
      .containerStatus({ containerId: run.id })
      .catch(() => ({ status: null }));
    return status === null || status.state === cri.containerState.exited;
  };
  return {
    code: 200,
    headers: { 'content-type': 'text/plain' },
    body: (sink, signal) =>
      streamLog(file, options, hasEnded, sink, signal).catch((error: unknown) => {
        // A container that has written nothing has no log file yet.
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }),
  };
}

/** Finds the runs of a container by its log files, because an evicted pod has logs but no containers. */
function removedRuns(directory: string): readonly { readonly id: string; readonly restarts: number }[] {
  const numbers = namesIn(directory).flatMap((name) => /^(\d+)\.log$/.exec(name)?.[1] ?? []);
  return numbers
    .map((number) => ({ id: '', restarts: Number(number) }))
    .sort((a, b) => b.restarts - a.restarts);
}

/** Returns the runs of a container, the latest first. */
async function runsOf({ engine }: LocalPods, { metadata }: Pod, name: string): Promise<readonly Container[]> {
  const labelSelector = { [podUidLabel]: metadata?.uid ?? '' };
  const { containers } = await engine.listContainers({ filter: { labelSelector } }).catch(engineFailed);
  return containers
    .filter((one) => one.metadata?.name === name && one.state !== cri.containerState.created)
    .toSorted((a, b) => (b.metadata?.attempt ?? 0) - (a.metadata?.attempt ?? 0));
}

/** After a start of the machine, the API answers earlier than containerd. @throws ApiError (503) */
function engineFailed(error: unknown): never {
  const what = `the container engine of the pod's node cannot be reached (${messageOf(error)})`;
  throw new ApiError('ServiceUnavailable', `${what}: try again in a moment, or see "trivet status"`);
}

function noLog(pod: Pod, name: string, isPrevious: boolean): ApiError {
  const of = `container "${name}" in pod "${pod.metadata?.name}"`;
  if (isPrevious) return new ApiError('BadRequest', `previous terminated ${of} not found`);
  const state = reportedStatus(pod, name)?.state;
  if (state?.terminated !== undefined) return new ApiError('BadRequest', `${of} is terminated`);
  const reason = state?.waiting?.reason ?? 'ContainerCreating';
  return new ApiError('BadRequest', `${of} is waiting to start: ${reason}`);
}

/** @throws ApiError */
export async function serveCommand(
  local: LocalPods,
  kind: 'exec' | 'attach',
  pod: Pod,
  request: HttpRequest,
): Promise<HttpAnswer> {
  const { query } = request;
  const isSet = (option: string): boolean => readFlag(query, option);
  const containerId = await runningContainer(local, pod, chooseContainer(pod, query.get('container') ?? ''));
  const tty = isSet('tty');
  // A terminal has only one output stream, so stderr is part of stdout.
  const streams = { stdin: isSet('stdin'), stdout: isSet('stdout'), stderr: isSet('stderr') && !tty };
  const { engine } = local;
  const open = (): Promise<{ readonly url: string }> =>
    kind === 'exec'
      ? engine.exec({ containerId, tty, ...streams, cmd: query.getAll('command') })
      : engine.attach({ containerId, tty, ...streams });
  return await connect(local, request, open, { ...streams, tty });
}

/** @throws ApiError */
export async function servePortForward(
  local: LocalPods,
  pod: Pod,
  request: HttpRequest,
): Promise<HttpAnswer> {
  const sandbox = await sandboxOf(local, pod.metadata?.uid ?? '');
  if (sandbox === null)
    throw new ApiError(
      'BadRequest',
      `pod ${pod.metadata?.name} is not running, so none of its ports can be reached`,
    );
  const port = request.query.getAll('ports').flatMap((text) => text.split(',').map(Number));
  return await connect(local, request, () => local.engine.portForward({ podSandboxId: sandbox, port }), {});
}

/** Returns the ID of the pod's running sandbox; null if the pod does not run. */
async function sandboxOf({ engine }: LocalPods, uid: string): Promise<string | null> {
  const state = { state: cri.sandboxState.ready };
  const filter = { labelSelector: { [podUidLabel]: uid }, state };
  const { items } = await engine.listPodSandbox({ filter }).catch(engineFailed);
  return items[0]?.id ?? null;
}

/** Asks the container engine for the address of a pod. Returns null if the pod does not run. */
export async function addressOfPod(local: LocalPods, uid: string): Promise<string | null> {
  const podSandboxId = await sandboxOf(local, uid);
  if (podSandboxId === null) return null;
  const { status } = await local.engine.podSandboxStatus({ podSandboxId }).catch(() => ({ status: null }));
  return status === null ? null : (status.network?.ip ?? '');
}

async function runningContainer(local: LocalPods, pod: Pod, name: string): Promise<string> {
  const [run] = await runsOf(local, pod, name);
  if (run?.state === cri.containerState.running) return run.id;
  throw new ApiError('BadRequest', `container "${name}" in pod "${pod.metadata?.name}" is not running`);
}

async function connect(
  local: LocalPods,
  request: HttpRequest,
  open: () => Promise<{ readonly url: string }>,
  streams: NonNullable<StreamRequest['streams']>,
): Promise<HttpAnswer> {
  const { method, headers, upgrade, hold } = request;
  if (upgrade === undefined) throw new ApiError('BadRequest', 'Upgrade request required');
  const { url } = await open().catch((error: unknown) => {
    throw new ApiError('InternalError', messageOf(error));
  });
  const more = local.connect === undefined ? {} : { connect: local.connect };
  return await openStream({ url, method, headers, streams, hold, ...more });
}

/**
 * Reads the options of `kubectl logs` from a request's query. (pkg/apis/core/validation: PodLogOptions) Pure.
 * @throws ApiError (400) that names the invalid option and the valid values
 */
function readLogOptions(query: URLSearchParams, nowMilliseconds: number): LogOptions {
  const numberAt = (name: string, smallest: number): number | null => {
    const text = query.get(name);
    if (text === null || text === '') return null;
    const number = Number(text);
    if (Number.isInteger(number) && number >= smallest) return number;
    throw new ApiError('BadRequest', `${name}=${text}: must be a whole number of at least ${smallest}`);
  };
  const seconds = numberAt('sinceSeconds', 1);
  const time = query.get('sinceTime') ?? '';
  if (time !== '' && seconds !== null)
    throw new ApiError('BadRequest', 'at most one of sinceTime or sinceSeconds may be specified');
  if (time !== '' && Number.isNaN(Date.parse(time)))
    throw new ApiError('BadRequest', `sinceTime=${time}: must be a time such as 2026-01-01T00:00:00Z`);
  return {
    follow: readFlag(query, 'follow'),
    timestamps: readFlag(query, 'timestamps'),
    tailLines: numberAt('tailLines', 0),
    limitBytes: numberAt('limitBytes', 1),
    sinceMilliseconds:
      time !== '' ? Date.parse(time) : seconds === null ? null : nowMilliseconds - seconds * 1000,
  };
}
