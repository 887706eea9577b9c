/** The measurements of `bench pods`. For every figure, less is better. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { referenceProgram } from '../../../testing/reference-program.ts';
import { until } from '../../../testing/until.ts';
import { median } from '../statistics.ts';
import { type BenchNode, nodePort } from './bench-node.ts';
import { type Group, mebibytesOf, processorMeter } from './node-use.ts';
import { askOnce, containerOf, isReady, PodClient, templateOf } from './pod-client.ts';

interface Context {
  readonly bench: BenchNode;
  readonly client: PodClient;
  readonly record: (row: string, value: number) => void;
}

const manyPods = 100;
/** Both sides collect the garbage of a burst some seconds after it, which is no cost of being idle. */
const [settleSeconds, idleSeconds] = [20, 20];
const streamBytes = 100_000_000;
/** The kubelet would rotate a larger log away. */
const logLines = 60_000;

/**
 * @param onFailure called for a failed measurement on which no later one depends
 * @param onlyStarts ends after the start of many pods
 */
export async function measurePods(
  bench: BenchNode,
  record: Context['record'],
  onFailure: (error: unknown) => void,
  onlyStarts: boolean,
): Promise<void> {
  using client = new PodClient(bench.target);
  const context = { bench, client, record };
  await client.run('first');
  record('first start until a pod is ready, s', (performance.now() - bench.startedMilliseconds) / 1000);
  await client.end('first');
  await (onlyStarts ? pause(5_000) : measureIdle(context, 'no pods', ['Kubernetes']));
  await measureManyStarts(context);
  if (onlyStarts) return;
  await measureIdle(context, `${manyPods} pods`, ['Kubernetes', 'engine']);
  await measureManyEnds(context);
  for (const measure of [measureSinglePods, measureStreams, measureProbes])
    await measure(context).catch(onFailure);
}

async function measureIdle(
  { bench, record }: Context,
  state: string,
  groups: readonly Group[],
): Promise<void> {
  await pause(settleSeconds * 1000);
  const meters = groups.map((group) => ({ group, seconds: processorMeter(bench, group) }));
  await pause(idleSeconds * 1000);
  for (const { group, seconds } of meters)
    record(`${state}: ${group}, % of a core`, (100 * seconds()) / idleSeconds);
  for (const group of groups) record(`${state}: ${group}, MiB`, mebibytesOf(bench, group));
}

async function measureManyStarts({ bench, client, record }: Context): Promise<void> {
  const row = `${manyPods} pods start`;
  const processorSeconds = processorMeter(bench, 'Kubernetes');
  const answers: number[] = [];
  let isStarting = true;
  const askHealth = async (): Promise<void> => {
    for (; isStarting; await pause(200)) answers.push(await timed(() => askOnce(bench.target, '/healthz')));
  };
  const start = async (): Promise<void> => {
    const startMilliseconds = performance.now();
    const spec = {
      replicas: manyPods,
      selector: { matchLabels: { app: 'many' } },
      template: templateOf('many'),
    };
    await client.create('deployments', { metadata: { name: 'many' }, spec });
    await client.until('many', (pods) => pods.some(isReady));
    record(`${row}: first ready, s`, (performance.now() - startMilliseconds) / 1000);
    await client.until('many', (pods) => pods.filter(isReady).length === manyPods);
    record(`${row}: all ready, s`, (performance.now() - startMilliseconds) / 1000);
  };
  await Promise.all([askHealth(), start().finally(() => (isStarting = false))]);
  record(`${row}: Kubernetes, CPU s`, processorSeconds());
  record(`${row}: /healthz, median ms`, median(answers));
  record(`${row}: /healthz, worst ms`, Math.max(...answers));
}

async function measureManyEnds({ client, record }: Context): Promise<void> {
  await client.remove('deployments', 'many');
  const [allMilliseconds, unrelatedMilliseconds] = await Promise.all([
    timed(() => client.until('many', (pods) => pods.length === 0)),
    pause(1000).then(() => timed(() => client.run('unrelated'))),
  ]);
  record(`${manyPods} pods are deleted, s`, allMilliseconds / 1000);
  record('an unrelated pod starts meanwhile, s', unrelatedMilliseconds / 1000);
  await client.end('unrelated');
}

async function measureSinglePods({ bench, client, record }: Context): Promise<void> {
  const names = Array.from({ length: 9 }, (_, number) => `one-${number}`);
  record('one pod is ready, ms', await medianOf(names.length, (number) => client.run(names[number]!)));
  const restarts: number[] = [];
  for (const name of names.slice(0, 3)) {
    // The command dies with its container.
    await shell(bench, `kubectl exec ${name} -- /usr/bin/busybox kill 1 || true`);
    const hasRestarted: Parameters<PodClient['until']>[1] = ([pod]) =>
      pod?.status?.containerStatuses?.[0]?.restartCount === 1 && isReady(pod);
    restarts.push(await timed(() => client.until(name, hasRestarted)));
  }
  record('an ended container is ready again, ms', median(restarts));
  await client.end(...names);
  await client.run('web', containerOf('httpd'));
  const serviceMilliseconds = await timed(async () => {
    const spec = { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80, nodePort }] };
    await client.create('services', { metadata: { name: 'web' }, spec });
    await firstAnswer(`http://127.0.0.1:${bench.servicePort}`);
  });
  record('a new Service answers, ms', serviceMilliseconds);
}

/** The requests overlap, because one that comes too early may get no answer at all. */
async function firstAnswer(url: string): Promise<void> {
  const answered = new AbortController();
  const signal = AbortSignal.any([answered.signal, AbortSignal.timeout(30_000)]);
  for (; !signal.aborted; await pause(20))
    fetch(url, { signal }).then(
      () => answered.abort(),
      () => {},
    );
  if (!answered.signal.aborted) throw new Error(`the Service at ${url} has not answered within 30 s`);
}

async function measureStreams({ bench, client, record }: Context): Promise<void> {
  await client.run('streams', containerOf(`yes ${'x'.repeat(99)} | head -n ${logLines}`));
  const logs = 'kubectl logs streams | wc -l';
  await until('the log is complete', async () => Number(await shell(bench, logs)) >= logLines);
  const zeros = `head -c ${streamBytes} /dev/zero`;
  const rows = [
    ['kubectl exec, ms', 'kubectl exec streams -- /usr/bin/busybox echo 1', 1],
    ['kubectl logs of 6 MB, ms', logs, logLines],
    [
      '100 MB out of a pod, ms',
      `kubectl exec streams -- /usr/bin/busybox dd if=/dev/zero bs=100000 count=1000 | wc -c`,
      streamBytes,
    ],
    ['100 MB into a pod, ms', `${zeros} | kubectl exec -i streams -- sh -c 'cat >/dev/null && echo 1'`, 1],
  ] as const;
  for (const [row, command, least] of rows) {
    const run = async (): Promise<void> => {
      const output = await shell(bench, command);
      if (!(Number(output) >= least)) throw new Error(`${command} has printed ${output}, not ${least}`);
    };
    record(row, await medianOf(row === rows[0][0] ? 21 : 3, run));
  }
}

async function measureProbes(context: Context): Promise<void> {
  const containers = [81, 82, 83, 84, 85].map((port) => {
    const probe = { httpGet: { port, path: '/hosts' }, periodSeconds: 1, timeoutSeconds: 5 };
    return {
      ...containerOf(`httpd -h /etc -p ${port}`, `port-${port}`),
      readinessProbe: probe,
      livenessProbe: probe,
    };
  });
  await Promise.all([1, 2, 3, 4, 5].map((number) => context.client.run(`probed-${number}`, ...containers)));
  await measureIdle(context, '50 probes a second', ['Kubernetes']);
}

async function shell({ paths: { kubeconfig } }: BenchNode, command: string): Promise<string> {
  const PATH = `${path.dirname(referenceProgram('kubectl'))}:${process.env.PATH}`;
  const env = { PATH, HOME: path.dirname(kubeconfig), KUBECONFIG: kubeconfig };
  return (await promisify(execFile)('sh', ['-c', command], { env, timeout: 60_000 })).stdout.trim();
}

async function medianOf(count: number, run: (number: number) => Promise<unknown>): Promise<number> {
  const times: number[] = [];
  for (let number = 0; number < count; number += 1) times.push(await timed(() => run(number)));
  return median(times);
}

/** Returns milliseconds. */
async function timed(run: () => Promise<unknown>): Promise<number> {
  const startMilliseconds = performance.now();
  await run();
  return performance.now() - startMilliseconds;
}
