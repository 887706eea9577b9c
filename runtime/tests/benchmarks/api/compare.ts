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
import { coldLoads, coldMilliseconds, type Load, loads, prepareCreates, prepareLoads } from './loads.ts';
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

const namesWithLoad = ['failover', ...loads.map(({ name }) => name)];

type Side = keyof ComparedClusters;
/** Starts a new cluster, and resolves when it is ready and has rested for this time. */
type Start = (side: Side, settledMilliseconds: number) => Promise<ComparedCluster>;

export async function compareWith(peer: Peer, options: CompareOptions): Promise<ComparedRow[]> {
  const start = prepareStarts(peer, options);
  const rows: ComparedRow[] = [];
  if (['rest', ...namesWithLoad].some((name) => options.only.test(name))) {
    await using started = new AsyncDisposableStack();
    const ours = started.adopt(await start('ours', 3_000), ({ stop }) => stop());
    const theirs = started.adopt(await start('theirs', 3_000), ({ stop }) => stop());
    rows.push(...(await compareAll({ ours, theirs }, options)));
  }
  for (const load of coldLoads.filter(({ name }) => options.only.test(name))) {
    options.say(load.name);
    rows.push(await compareCold(load, start, options));
  }
  return rows;
}

/** kube-apiserver accepts the operator of the last own cluster, so that one must be started first. */
function prepareStarts({ kind, file }: Peer, options: CompareOptions): Start {
  const { size, datastore, say } = options;
  const other = kind === 'trivet' ? unpack(file, options.directory) : file;
  let client: ApiTarget;
  let count = 0;
  const launch: Start = async (side, settledMilliseconds) => {
    const directory = path.join(options.directory, `${side}-${++count}`);
    if (side === 'theirs' && kind !== 'trivet')
      return await startUpstream({ program: other, datastore, size, directory, client, say });
    const program = side === 'ours' ? undefined : other;
    const agents = await startAgents(size, directory, say, { program, settledMilliseconds });
    client = agents.target;
    return asCompared(agents);
  };
  return async (side, settledMilliseconds) => {
    const cluster = await launch(side, settledMilliseconds);
    try {
      await untilReady(cluster);
      const settings = await prepareClient(cluster.targets[0] as ApiTarget, options.client);
      return {
        ...cluster,
        targetWith: async (role) => ({ ...(await cluster.targetWith(role)), ...settings }),
      };
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  };
}

/** Each sample is from the first requests of a new cluster, which runs alone. */
async function compareCold(load: Load, start: Start, { quick }: CompareOptions): Promise<ComparedRow> {
  const sample = async (side: Side): Promise<Figures> => {
    const cluster = await start(side, 0);
    try {
      await connected(cluster.targets[0] as ApiTarget, prepareCreates);
      return await measure(load, 'leader', cluster, coldMilliseconds);
    } finally {
      await cluster.stop();
    }
  };
  // This one does not count, because V8 compiles the client's code during it.
  await sample('ours');
  const samples = { ours: [] as Figures[], theirs: [] as Figures[] };
  for (let round = 0; round < (quick ? 3 : 7); round += 1)
    for (const side of ['theirs', 'ours'] as const) samples[side].push(await sample(side));
  return { name: load.name, unit: load.unit, ours: medians(samples.ours), theirs: medians(samples.theirs) };
}

async function compareAll(clusters: ComparedClusters, options: CompareOptions): Promise<ComparedRow[]> {
  const { only, quick, size, say } = options;
  const rows: ComparedRow[] = [];
  if (only.test('rest')) {
    say('at rest');
    rows.push(...(await compareAtRest(clusters, quick)));
  }
  if (!namesWithLoad.some((name) => only.test(name))) return rows;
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
