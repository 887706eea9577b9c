/** `npm run bench -- first-pod`: the agents' work until a page answers on local nodes. Needs root. */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { checkout as ownCheckout } from '../../../image/base/checkout.ts';
import { formatTable } from '../../../image/dev/tables.ts';
import { pathsOf } from '../../../image/local/up/cluster-plan.ts';
import type { LocalNode } from '../../../image/local/up/local-node.ts';
import { messageOf } from '../../base/message-of.ts';
import { requestPage } from '../../testing/page-load.ts';
import { processorUseOf } from './api/process-use.ts';
import { median } from './statistics.ts';

const help = `Usage: npm run bench -- first-pod [OPTIONS]

Starts local nodes with a recipe of one page, cuts their power, and starts them again.

  --checkout DIR  also measures this checkout of Trivet, in turns
  --nodes N       number of nodes (default 1)
  --percent N     limits each node to this share of a core, to imitate a slow machine
  --minutes N     gives up a start after this time (default 10)
  --rounds N      number of rounds (default 3)
  --logs DIR      copies the nodes' logs to this folder
`;
const recipeFile = path.join(ownCheckout, 'qemu-tests/bench/first-answer.yaml');
/** By then, the node has saved what it needs for its next start. */
const restMilliseconds = 5_000;

interface Settings {
  readonly nodes: number;
  readonly percent: number | null;
  readonly minutes: number;
  readonly logs: string | undefined;
}

async function main(): Promise<void> {
  const text = { type: 'string' } as const;
  const options = { checkout: text, nodes: text, percent: text, minutes: text, rounds: text, logs: text };
  const { values } = parseArgs({ options: { ...options, help: { type: 'boolean' } } });
  if (values.help) return void process.stdout.write(help);
  const numberOf = (name: 'nodes' | 'percent' | 'minutes' | 'rounds'): number | null => {
    if (values[name] === undefined) return null;
    if (/^[1-9]\d?$/.test(values[name])) return Number(values[name]);
    throw new Error(`--${name} ${values[name]}: it must be a whole number from 1 to 99`);
  };
  const settings = {
    nodes: numberOf('nodes') ?? 1,
    percent: numberOf('percent'),
    minutes: numberOf('minutes') ?? 10,
    logs: values.logs,
  };
  const checkouts = [ownCheckout, ...(values.checkout ? [path.resolve(values.checkout)] : [])];
  const results = new Map(checkouts.map((checkout) => [checkout, [] as number[][]]));
  for (let round = 0; round < (numberOf('rounds') ?? 3); round += 1)
    for (const [checkout, rounds] of results) rounds.push(await measure(checkout, settings));
  const titles = ['first start, s', 'agents’ CPU, s', 'after a power cut, s', 'agents’ CPU, s'];
  const rows = [...results].map(([checkout, rounds]) => [
    checkout,
    ...titles.map((_, column) => median(rounds.map((round) => round[column]!)).toFixed(2)),
  ]);
  process.stdout.write(`${formatTable([['', ...titles], ...rows])}\n`);
}

/** Returns the seconds and the CPU seconds of both starts. A start that was given up takes `Infinity`. */
async function measure(checkout: string, settings: Settings): Promise<number[]> {
  const load = (file: string) => import(path.join(checkout, 'image/local/up', file));
  const { prepareCluster }: typeof import('../../../image/local/up/prepare-cluster.ts') =
    await load('prepare-cluster.ts');
  const { startCluster }: typeof import('../../../image/local/up/local-cluster.ts') =
    await load('local-cluster.ts');
  await using cleanUp = new AsyncDisposableStack();
  const directory = cleanUp.adopt(mkdtempSync(path.join(tmpdir(), 'trivet-bench-')), (made) => {
    if (settings.logs !== undefined) cpSync(pathsOf(made).logs, settings.logs, { recursive: true });
    rmSync(made, { recursive: true });
  });
  const { plan } = await prepareCluster({
    name: 'bench',
    directory,
    nodes: settings.nodes,
    recipeFile,
    isApiOnly: false,
    isOffline: true,
    ports: [{ protocol: 'tcp', address: '127.0.0.1', port: 0, nodePort: 30080 }],
  });
  const cluster = cleanUp.use(await startCluster(plan));
  const untilPage = async (): Promise<number[]> => {
    const startedAt = performance.now();
    const seconds = () => (performance.now() - startedAt) / 1000;
    for (const node of cluster.nodes) limitCpu(node, settings.percent);
    let page = null;
    for (; page === null && seconds() < settings.minutes * 60; await pause(50))
      page = await requestPage(cluster.ports[0]!, settings.percent === null ? 200 : 2_000);
    const { milliseconds } = processorUseOf(cluster.nodes.flatMap(agentsOf));
    for (const node of cluster.nodes) limitCpu(node, null);
    return [page === null ? Infinity : seconds(), milliseconds / 1000];
  };
  const cutPower = async (): Promise<void> => {
    await Promise.all(cluster.nodes.map(({ name }) => cluster.off(name)));
    await Promise.all(cluster.nodes.map(({ name }) => cluster.on(name)));
  };
  // The nodes have got ahead while their ports were opened, and slow ones must be slow from their start.
  if (settings.percent !== null) await cutPower();
  const first = await untilPage();
  if (first[0] === Infinity) return [...first, Number.NaN, Number.NaN];
  await pause(restMilliseconds);
  await cutPower();
  return [...first, ...(await untilPage())];
}

const isUnified = existsSync('/sys/fs/cgroup/cgroup.procs');

/** The cgroup of the node's first process, in the hierarchy that limits CPU time. */
function groupOf({ host }: LocalNode): string {
  const line = isUnified ? /^0::(.*)/m : /[:,]cpu[,:][^/]*(.*)/;
  const [, group = ''] = line.exec(readFileSync(`/proc/${host.pid}/cgroup`, 'utf8')) ?? [];
  return path.join('/sys/fs/cgroup', isUnified ? '' : 'cpu', group);
}

function limitCpu(node: LocalNode, percent: number | null): void {
  // The kernel's period is 100 ms.
  const microseconds = percent === null ? null : String(percent * 1_000);
  if (isUnified) writeFileSync(path.join(groupOf(node), '../cpu.max'), microseconds ?? 'max');
  else writeFileSync(path.join(groupOf(node), 'cpu.cfs_quota_us'), microseconds ?? '-1');
}

function agentsOf(node: LocalNode): number[] {
  const pids = readFileSync(path.join(groupOf(node), 'cgroup.procs'), 'utf8').match(/\d+/g) ?? [];
  return pids.map(Number).filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('trivet.cjs\0agent');
    } catch {
      // The process has just ended.
      return false;
    }
  });
}

await main().catch((error: unknown) => {
  process.stderr.write(`bench first-pod: ${messageOf(error)}\n`);
  process.exitCode = 1;
});
