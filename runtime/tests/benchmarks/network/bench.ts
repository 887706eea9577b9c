/** Simulated machines with the real pod network, nginx in a pod, and wrk as the client. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import type { Test } from 'tap';
import { debianPrograms } from '../../../../image/builder/packages/testing/debian-programs.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { startLab } from '../../../kubernetes/network/testing/lab.ts';
import type { Machine } from '../../../kubernetes/network/testing/machines.ts';
import { until } from '../../../testing/until.ts';
import { median } from '../statistics.ts';

export interface Row {
  readonly name: string;
  readonly value: string;
  readonly goal?: string;
  readonly isMet?: boolean;
}

export interface Target {
  readonly url: string;
  readonly host?: string;
  /** Whether each request opens a new connection. */
  readonly closes?: boolean;
  /** Whether the client runs in a pod of `node`, instead of on the node itself. */
  readonly isFromPod?: boolean;
}

export interface Result {
  /** The median of the requests a second. */
  readonly rate: number;
  /** The median, over the rounds, of this target's rate divided by that of the first target. */
  readonly ratio: number;
}

export interface Bench {
  readonly teardown: (end: () => unknown) => void;
  /** The machine 192.168.77.1. */
  readonly node: Machine;
  readonly outside: Machine;
  readonly client: ApiClient;
  /** `ADDRESS:80` of nginx in a pod of `node`. It also listens at 81 and 82, and answers with the port. */
  readonly backend: string;
  /** Returns the command line of Debian's program. */
  readonly program: (name: 'nginx' | 'wrk') => string[];
  /** Rejects if a request fails. */
  readonly compare: (targets: readonly Target[]) => Promise<Result[]>;
}

export interface BenchOptions {
  readonly rounds: number;
  readonly directory: string;
  readonly teardown: Bench['teardown'];
}

/** A file that the backend serves. It is about as large as the average answer on the web. */
export const page = { name: 'page', bytes: 30_000 };
const files = { nginx: 'usr/sbin/nginx', wrk: 'usr/bin/wrk' };
/** Runs a program until the benchmark ends. */
const holder = `const child = require('node:child_process').spawn(process.argv[1], process.argv.slice(2), { stdio: 'inherit' });
  for (const event of ['SIGTERM', 'disconnect']) process.on(event, () => { child.kill(); process.exit(); });`;

export async function openBench({ rounds, directory, teardown }: BenchOptions): Promise<Bench> {
  const commandOf = await debianPrograms('nginx', 'wrk');
  const program: Bench['program'] = (name) => commandOf(files[name]);
  // The lab uses only these two methods of a test.
  const { client, machines, outside } = await startLab({
    teardown,
    testdir: () => directory,
  } as unknown as Test);
  const [node] = machines;
  const backend = `${(await node.startPod('backend'))[0]}:80`;
  await node.startPod('client');
  const { pid } = await node.runInPod('client', "process.on('disconnect', process.exit)");
  const wrkFor = ({ isFromPod }: Target) => [
    ...(isFromPod ? ['nsenter', `--target=${pid}`, '--net'] : []),
    ...program('wrk'),
  ];
  writeFileSync(path.join(directory, page.name), 'x'.repeat(page.bytes));
  const file = path.join(directory, 'backend.conf');
  writeFileSync(
    file,
    nginxConfiguration(
      directory,
      `server { listen 80; listen 81; listen 82; root "${directory}"; open_file_cache max=1;
      location = /${page.name} {} location / { return 200 $server_port; } }`,
    ),
  );
  await node.runInPod('backend', holder, [...program('nginx'), '-e', 'stderr', '-c', file]);
  await until('nginx answers', async () => (await node.get(backend)) === '80');
  const compare: Bench['compare'] = async (targets) => {
    const runs = targets.map((target) => ({ target, rates: [] as number[] }));
    // Short rounds in changing order spread a slowdown of the machine over all targets.
    for (let round = 0; round < rounds; round += 1)
      for (const { target, rates } of round % 2 === 0 ? runs : runs.toReversed())
        rates.push(await requestRate(node, wrkFor(target), target));
    return runs.map(({ rates }) => ({
      rate: median(rates),
      ratio: median(rates.map((rate, round) => rate / runs[0]!.rates[round]!)),
    }));
  };
  return { teardown, node, outside, client, backend, program, compare };
}

export function ratioRow(name: string, { rate, ratio }: Result, minRatio?: number): Row {
  const value = `${ratio.toFixed(2)} (${Math.round(rate).toLocaleString('en')} requests/s)`;
  return { name, value, ...(minRatio && { goal: `at least ${minRatio}`, isMet: ratio >= minRatio }) };
}

/** Configures a single process that writes only into `directory`. */
export function nginxConfiguration(directory: string, servers: string): string {
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path "${directory}/${name}";`,
  );
  return `daemon off; master_process off; pid "${directory}/nginx.pid"; events {}
    http { access_log off; keepalive_requests 1000000; ${paths.join(' ')} ${servers} }\n`;
}

async function requestRate(
  node: Machine,
  [wrk = '', ...words]: string[],
  { url, host, closes }: Target,
): Promise<number> {
  const headers = [...(host ? ['-H', `Host: ${host}`] : []), ...(closes ? ['-H', 'Connection: close'] : [])];
  const child = node.spawnInNetwork(wrk, [...words, '-t1', '-c32', '-d1s', ...headers, url]);
  const [output] = await Promise.all([text(child.stdout!), once(child, 'exit')]);
  const rate = Number(/^Requests\/sec:\s*(\S+)/m.exec(output)?.[1]);
  if (!rate || /Non-2xx|Socket errors/.test(output)) throw new Error(`requests to ${url} failed:\n${output}`);
  return rate;
}
