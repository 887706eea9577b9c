/**
 * `npm run bench -- scheduler`: measures how many pods per second get a node in a large cluster. The nodes
 * exist only in the API. `--help` lists the options.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../../base/message-of.ts';
import { ApiConnection } from './api/api-client.ts';
import { startAgents } from './api/start-agents.ts';
import { cpuSeconds } from './footprint.ts';
import {
  createNodes,
  createPods,
  placedPods,
  type Workload,
  workloads,
} from './scheduler/cluster-objects.ts';
import { pinToCore, type StartedPeer, startPeer } from './scheduler/peer.ts';

const help = `Usage: npm run bench -- scheduler [OPTIONS]

Creates pods in a cluster with many nodes, and measures how many pods per second get a node. The agent, with
its API, datastore and scheduler, runs on one CPU core. The client runs on the others.
A second figure leaves out the creation: all pods wait before the scheduler begins.

  --nodes N       number of nodes (default 1000)
  --pods N        number of pods (default 10000)
  --peer FILE     also measures this kube-scheduler, with the same API and on the same core
  --json          prints JSON
  --help          prints this text
`;

const limitMilliseconds = 600_000;
const pollMilliseconds = 200;
/** Pods that name this profile wait until it is added to the cluster's settings. */
const lateProfile = 'late';
const addLateProfile = { action: 'set', key: 'scheduler.profiles', value: [{ schedulerName: lateProfile }] };

interface Options {
  readonly nodes: number;
  readonly pods: number;
  readonly peer: string | null;
  readonly json: boolean;
}

interface Row {
  readonly scheduler: string;
  readonly workload: string;
  /** Whether all pods existed before the measurement began. */
  readonly wereWaiting: boolean;
  readonly podsPerSecond: number;
  /** The agent's processor time for each pod. It depends less on other programs than the rate does. */
  readonly cpuMillisecondsPerPod: number;
}

function readOptions(words: readonly string[]): Options | null {
  const { values } = parseArgs({
    args: [...words],
    options: {
      nodes: { type: 'string', default: '1000' },
      pods: { type: 'string', default: '10000' },
      peer: { type: 'string' },
      json: { type: 'boolean' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return null;
  const [nodes, pods] = [Number(values.nodes), Number(values.pods)];
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > 5_000)
    throw new Error('--nodes: must be a whole number from 1 to 5000');
  if (!Number.isInteger(pods) || pods < 1 || pods > 100 * nodes)
    throw new Error('--pods: must be a whole number from 1 to 100 for each node');
  return { nodes, pods, peer: values.peer ?? null, json: values.json === true };
}

/** Measures one workload with a new cluster, so that earlier pods do not matter. */
async function measure(
  workload: Workload,
  wereWaiting: boolean,
  { nodes, pods, peer }: Options,
): Promise<Row> {
  const directory = mkdtempSync(path.join(os.tmpdir(), 'trivet-bench-'));
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  const agents = await startAgents(1, directory, say);
  let started: StartedPeer | null = null;
  const api = new ApiConnection(agents.target);
  try {
    const [agent] = agents.nodes;
    const pid = agent?.pid ?? 0;
    pinToCore(pid);
    await createNodes(api, nodes);
    started = peer === null ? null : await startPeer(peer, agents.kubeconfig, directory);
    const placed = await placedPods(agents.target);
    if (wereWaiting) await createPods(api, pods, workload, lateProfile);
    const [startedAt, cpuBefore] = [performance.now(), cpuSeconds(pid)];
    if (wereWaiting) await agent?.request('settings', addLateProfile);
    else await createPods(api, pods, workload, started?.schedulerName);
    while (placed.count() < pods) {
      if (performance.now() - startedAt > limitMilliseconds)
        throw new Error(`${placed.count()} of ${pods} pods have a node after ${limitMilliseconds / 1_000} s`);
      await new Promise((resolve) => setTimeout(resolve, pollMilliseconds));
    }
    const seconds = (performance.now() - startedAt) / 1_000;
    placed.close();
    const row = {
      scheduler: started?.schedulerName ?? 'trivet',
      workload: workload.name,
      wereWaiting,
      podsPerSecond: Math.round(pods / seconds),
      cpuMillisecondsPerPod: Number((((cpuSeconds(pid) - cpuBefore) * 1_000) / pods).toFixed(2)),
    };
    say(formatRow(row));
    return row;
  } finally {
    api.close();
    started?.stop();
    await agents.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

function formatRow({ scheduler, workload, wereWaiting, podsPerSecond, cpuMillisecondsPerPod }: Row): string {
  const what = `${scheduler.padEnd(16)}${workload.padEnd(38)}${wereWaiting ? 'without' : 'with'} creation`;
  return `${what.padEnd(72)}${podsPerSecond} pods per second, ${cpuMillisecondsPerPod} ms each in the agent`;
}

async function main(): Promise<void> {
  const options = readOptions(process.argv.slice(2));
  if (options === null) {
    process.stdout.write(help);
    return;
  }
  const rows: Row[] = [];
  for (const workload of workloads) {
    for (const wereWaiting of [false, true])
      rows.push(await measure(workload, wereWaiting, { ...options, peer: null }));
    if (options.peer !== null) rows.push(await measure(workload, false, options));
  }
  if (options.json) process.stdout.write(`${JSON.stringify(rows, null, 2)}\n`);
  else for (const row of rows) process.stdout.write(`${formatRow(row)}\n`);
}

main().catch((error: unknown) => {
  process.stderr.write(`bench scheduler: ${messageOf(error)}\n`);
  process.exitCode = 1;
});
