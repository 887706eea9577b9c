/**
 * Compares this checkout's agent with another program in one run. Each program runs its own cluster. Each
 * load runs on the two clusters alternately, so that a temporary slowdown of the machine affects both.
 */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { until } from '../../../testing/until.ts';
import { median } from '../statistics.ts';
import { ApiConnection, type ApiTarget } from './api-client.ts';
import { type ClientKind, prepareClient } from './client-kinds.ts';
import { asCompared, type ComparedCluster, type ComparedClusters, type Role } from './compared-cluster.ts';
import type { ComparedRow, Figures } from './comparison-table.ts';
import type { DatastoreName } from './datastores.ts';
import { type Load, loads, prepareLoads } from './loads.ts';
import { measureFailover } from './measure-failover.ts';
import { compareAtRest } from './measure-rest.ts';
import { megabytesOf, processorUseOf } from './process-use.ts';
import { startAgents } from './start-agents.ts';
import { startUpstream } from './start-upstream.ts';

/** The program with which this checkout is compared. */
export interface Peer {
  readonly kind: 'trivet' | 'kube-apiserver';
  readonly file: string;
}

export interface CompareOptions {
  readonly size: number;
  /** For kube-apiserver. */
  readonly datastore: DatastoreName;
  /** Selects the measurements by their names. */
  readonly only: RegExp;
  readonly client: ClientKind;
  readonly quick: boolean;
  /** An empty directory. */
  readonly directory: string;
  readonly say: (line: string) => void;
}

/** Throws if there is no such file. */
export function findPeer(kind: Peer['kind'], given: string): Peer {
  // npm runs scripts in the checkout, and names the user's directory in INIT_CWD.
  const file = path.resolve(process.env.INIT_CWD ?? '.', given);
  if (statSync(file, { throwIfNoEntry: false })?.isFile()) return { kind, file };
  throw new Error(
    kind === 'trivet'
      ? `--against: ${given} is not a file. Name an executable that "trivet binary" has made.`
      : `--upstream: ${given} is not a file. Name the executable of kube-apiserver.`,
  );
}

export async function compareWith({ kind, file }: Peer, options: CompareOptions): Promise<ComparedRow[]> {
  const { size, datastore, directory, say } = options;
  const started: ComparedCluster[] = [];
  const adopt = async (cluster: ComparedCluster): Promise<ComparedCluster> => {
    started.push(cluster);
    await untilReady(cluster);
    const settings = await prepareClient(cluster.targets[0] as ApiTarget, options.client);
    return { ...cluster, targetWith: async (role) => ({ ...(await cluster.targetWith(role)), ...settings }) };
  };
  const agents = async (name: string, program: string | undefined): Promise<ComparedCluster> => {
    const how = { program, settledMilliseconds: 3_000 };
    return asCompared(await startAgents(size, path.join(directory, name), say, how));
  };
  try {
    const ours = await adopt(await agents('own', undefined));
    const client = ours.targets[0] as ApiTarget;
    const theirs = await adopt(
      kind === 'trivet'
        ? await agents('other', unpack(file, directory))
        : await startUpstream({
            program: file,
            datastore,
            size,
            directory: path.join(directory, 'other'),
            client,
            say,
          }),
    );
    return await compareAll({ ours, theirs }, options);
  } finally {
    await Promise.all(started.map(({ stop }) => stop()));
  }
}

async function compareAll(clusters: ComparedClusters, options: CompareOptions): Promise<ComparedRow[]> {
  const { only, quick, size, say } = options;
  const rows: ComparedRow[] = [];
  if (only.test('rest')) {
    say('at rest');
    rows.push(...(await compareAtRest(clusters, quick)));
  }
  for (const { targets } of Object.values(clusters)) await connected(targets[0] as ApiTarget, prepareLoads);
  rows.push(...(await compareLoads(clusters, options)));
  if (size < 3 || !only.test('failover')) return rows;
  say('failover');
  const ours = { figure: await measureFailover(clusters.ours) };
  const theirs = { figure: await measureFailover(clusters.theirs) };
  return [...rows, { name: 'failover: no write after the leader was killed', unit: 'ms', ours, theirs }];
}

async function compareLoads(clusters: ComparedClusters, options: CompareOptions): Promise<ComparedRow[]> {
  const rows: ComparedRow[] = [];
  for (const role of options.size < 2 ? (['leader'] as const) : (['leader', 'follower'] as const)) {
    for (const load of loads.filter(({ name }) => options.only.test(name))) {
      options.say(`${load.name}, through the ${role}`);
      rows.push(await compareLoad(load, role, clusters, options));
    }
  }
  const [ours, theirs] = [memoryOf(clusters.ours), memoryOf(clusters.theirs)];
  return [...rows, { name: 'resident memory after the run', unit: 'MB', ours, theirs }];
}

function unpack(program: string, directory: string): string {
  if (!program.endsWith('.zst')) return program;
  const file = path.join(directory, 'trivet');
  writeFileSync(file, zstdDecompressSync(readFileSync(program)), { mode: 0o755 });
  return file;
}

async function untilReady({ targets }: ComparedCluster): Promise<void> {
  const isReady = async (api: ApiConnection) => (await api.ask('GET', '/readyz')).code === 200;
  for (const target of targets) await until('the API is ready', () => connected(target, isReady));
}

async function compareLoad(
  load: Load,
  role: Role,
  clusters: ComparedClusters,
  { quick }: CompareOptions,
): Promise<ComparedRow> {
  const [rounds, milliseconds] = quick ? [3, 750] : [7, 2_000];
  const samples = { ours: [] as Figures[], theirs: [] as Figures[] };
  // The first round does not count, because V8 compiles the code during it.
  for (let round = 0; round <= rounds; round += 1) {
    for (const side of round % 2 === 0 ? (['ours', 'theirs'] as const) : (['theirs', 'ours'] as const)) {
      const figures = await measure(load, role, clusters[side], milliseconds);
      if (round > 0) samples[side].push(figures);
    }
  }
  const { name, unit } = load;
  return { name: `${role}: ${name}`, unit, ours: medians(samples.ours), theirs: medians(samples.theirs) };
}

async function measure(
  load: Load,
  role: Role,
  cluster: ComparedCluster,
  milliseconds: number,
): Promise<Figures> {
  const target = await cluster.targetWith(role);
  const before = processorUseOf(cluster.pids.flat());
  const { figure, requests } = await connected(target, (api) => load.measure({ api, target, milliseconds }));
  const after = processorUseOf(cluster.pids.flat());
  return {
    figure,
    processorMilliseconds: (after.milliseconds - before.milliseconds) / requests,
    switches: (after.switches - before.switches) / requests,
  };
}

async function connected<Result>(
  target: ApiTarget,
  work: (api: ApiConnection) => Promise<Result>,
): Promise<Result> {
  const api = new ApiConnection(target);
  try {
    return await work(api);
  } finally {
    api.close();
  }
}

function medians(samples: readonly Figures[]): Figures {
  const of = (field: keyof Figures): number => median(samples.map((sample) => sample[field] ?? 0));
  return {
    figure: of('figure'),
    processorMilliseconds: of('processorMilliseconds'),
    switches: of('switches'),
  };
}

function memoryOf({ pids }: ComparedCluster): Figures {
  return { figure: pids.flat().reduce((sum, pid) => sum + megabytesOf(pid, 'VmRSS'), 0) };
}
