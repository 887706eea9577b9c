/** `trivet logs SERVICE`: prints the output of the services' containers, also across their restarts. */
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { messageOf } from '../../base/message-of.ts';
import { type ApiAccess, openAnswer, requireSuccess } from '../../cluster/operator/api-request.ts';
import { containersOf } from '../../components/manifests/objects/workloads.ts';
import { explainPods } from '../../components/problems/explain-pod.ts';
import type { ContainerStatus, Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { CommandError } from '../words/command-error.ts';
import { findServices, type Service } from './find-services.ts';
import { listPods, podPath, podsOf, statusIn } from './service-pods.ts';

export interface ServiceLogsOptions {
  readonly follow: boolean;
  readonly lines: number;
  readonly previous: boolean;
  readonly timestamps: boolean;
}

/** One run of a container. */
interface Source {
  readonly id: string;
  readonly title: string;
  readonly pod: Pod;
  readonly container: string;
}

interface Line {
  /** Sorts as text. */
  readonly time: string;
  readonly text: string;
  readonly source: Source;
}

const followMilliseconds = 1_000;

export async function serviceLogs(api: ApiAccess, names: readonly string[], options: ServiceLogsOptions) {
  const { follow, lines, previous, timestamps } = options;
  process.stdout.once('error', () => process.exit());
  const services = await findServices(api, names);
  const pods = await listPods(api, services);
  const first = services.flatMap((service) => sourcesOf(service, pods, previous));
  if (first.length === 0 && !follow) {
    const cause = explainPods(services.flatMap((service) => podsOf(service, pods)))?.advice;
    throw new CommandError(
      previous
        ? 'No earlier run is kept: leave out --previous. For a replaced container: trivet logs pod NAME'
        : `No container has run yet. ${cause ?? 'For a deleted one: trivet logs pod NAME'}`,
    );
  }
  const width = Math.max(0, ...first.map(({ title }) => title.length));
  const isAlone = services.length === 1 && first.every(({ title }) => title === services[0]!.title);
  /** The time of the last printed line, by the source's ID. */
  const printed = new Map<string, string>();
  const print = ({ time, text, source: { id, title } }: Line): void => {
    printed.set(id, time);
    process.stdout.write(
      `${isAlone ? '' : `${title.padEnd(width)} | `}${timestamps ? `${time} ` : ''}${text}\n`,
    );
  };
  const tails: Line[] = [];
  const skipped = new Map<string, string>();
  for (const source of first)
    try {
      // Even without lines, the last one tells where to go on.
      const tail = await Array.fromAsync(read(api, source, { tailLines: lines || 1, previous }));
      if (lines === 0) skipped.set(source.id, tail[0]?.time ?? '');
      else for (const line of tail) tails.push(line);
    } catch (error) {
      if (first.length === 1 && !follow) throw error;
      process.stderr.write(`trivet: the log of ${source.title} is missing. ${messageOf(error)}\n`);
      process.exitCode = 1;
    }
  // The output of several replicas is merged, but one container's order outweighs its clock.
  if (first.length > 1) tails.sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time));
  tails.forEach(print);
  if (follow) await followAll(api, services, print, ({ id }) => printed.get(id) ?? skipped.get(id) ?? '');
}

/** Never ends. A lost connection is opened again, because the machine may be restarting. */
async function followAll(
  api: ApiAccess,
  services: readonly Service[],
  print: (line: Line) => void,
  lastTimeOf: (source: Source) => string,
): Promise<never> {
  const taken = new Set<string>();
  const followOne = async (source: Source): Promise<void> => {
    const since = lastTimeOf(source);
    const hasEnded = !statusIn(source.pod, source.container)?.state?.running;
    let isNew = false;
    for await (const line of read(api, source, { follow: true, sinceTime: since })) {
      isNew ||= line.time > since;
      if (isNew) print(line);
    }
    // An answer also ends if the container's machine is lost.
    if (!hasEnded) taken.delete(source.id);
  };
  for (let wasLost = false; ; await pause(followMilliseconds)) {
    const pods = await listPods(api, services).catch(() => null);
    if (pods === null && !wasLost)
      process.stderr.write('trivet: the connection was lost: waiting until the machine answers again\n');
    wasLost = pods === null;
    for (const source of services.flatMap((service) => sourcesOf(service, pods ?? [], false))) {
      if (taken.has(source.id)) continue;
      taken.add(source.id);
      followOne(source).catch(() => taken.delete(source.id));
    }
  }
}

/** While a service waits for a step before its start, that step's output explains more. */
function sourcesOf(service: Service, all: readonly Pod[], previous: boolean): readonly Source[] {
  const idOf = ({ state, lastState, containerID }: Partial<ContainerStatus> = {}) => {
    const before = lastState?.terminated?.containerID;
    return previous || state?.waiting ? before : containerID;
  };
  const pods = podsOf(service, all);
  return pods.flatMap((pod) => {
    const own = statusIn(pod, service.container);
    const status = idOf(own) || previous ? own : containersOf(pod).find((one) => !one.ready && idOf(one));
    const id = idOf(status);
    const title =
      pods.length > 1 ? `${service.title}-${pod.metadata?.name?.split('-').at(-1)}` : service.title;
    return id && status ? { id, title, pod, container: status.name } : [];
  });
}

async function* read(api: ApiAccess, source: Source, options: object): AsyncGenerator<Line> {
  const query = new URLSearchParams({ ...options, container: source.container, timestamps: 'true' });
  const answer = await openAnswer(api, 'GET', `${podPath(source.pod, 'log')}?${query}`);
  if (answer.statusCode !== 200) requireSuccess({ status: answer.statusCode ?? 0, text: await text(answer) });
  let time = '';
  for await (const line of createInterface({ input: answer, crlfDelay: Infinity })) {
    // A carriage return begins a line without a time.
    const [, own = time, rest = ''] = /^(?:(\d{4}-[\d-]+T[\d:.]+Z) )?(.*)/s.exec(line) ?? [];
    time = own;
    yield { time, text: rest, source };
  }
}
