/**
 * Compares this checkout's agent with another executable in one run. Each program runs its own cluster. Each
 * load runs on the two clusters alternately, so that a temporary slowdown of the machine affects both.
 */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import type { TestNode } from '../../agent/stories/testing/test-cluster.ts';
import { until } from '../../testing/until.ts';
import { median } from '../statistics.ts';
import { ApiConnection, type ApiTarget } from './api-client.ts';
import type { ComparedRow, Figures } from './comparison-table.ts';
import { type Load, loads, prepareLoads } from './loads.ts';
import { megabytesOf, processorUseOf } from './process-use.ts';
import { type StartedAgents, startAgents } from './start-agents.ts';

export interface CompareOptions {
  readonly size: number;
  readonly quick: boolean;
  /** An empty directory. */
  readonly directory: string;
  readonly say: (line: string) => void;
}

/** The role of the node to which the client is connected. A follower must ask the leader. */
type Role = 'leader' | 'follower';

/** Returns the file's absolute path. Throws if there is no such file. */
export function findProgram(given: string): string {
  // npm runs scripts in the checkout, and names the user's directory in INIT_CWD.
  const file = path.resolve(process.env.INIT_CWD ?? '.', given);
  if (statSync(file, { throwIfNoEntry: false })?.isFile()) return file;
  throw new Error(`--against: ${given} is not a file. Name an executable that "trivet binary" has made.`);
}

export async function compareWith(program: string, options: CompareOptions): Promise<ComparedRow[]> {
  const { size, directory, say } = options;
  const started: StartedAgents[] = [];
  const start = async (name: string, file: string | undefined): Promise<StartedAgents> => {
    const how = { program: file, settledMilliseconds: 3_000 };
    const cluster = await startAgents(size, path.join(directory, name), say, how);
    started.push(cluster);
    await prepare(cluster);
    return cluster;
  };
  try {
    const [theirs, ours] = [await start('other', unpack(program, directory)), await start('own', undefined)];
    const rows: ComparedRow[] = [];
    for (const role of size < 2 ? (['leader'] as const) : (['leader', 'follower'] as const)) {
      for (const load of loads) {
        say(`${load.name}, through the ${role}`);
        rows.push(await compareLoad(load, role, { ours, theirs }, options));
      }
    }
    return [
      ...rows,
      { name: 'resident memory after the run', unit: 'MB', ours: memoryOf(ours), theirs: memoryOf(theirs) },
    ];
  } finally {
    await Promise.all(started.map(({ stop }) => stop()));
  }
}

function unpack(program: string, directory: string): string {
  if (!program.endsWith('.zst')) return program;
  const file = path.join(directory, 'trivet');
  writeFileSync(file, zstdDecompressSync(readFileSync(program)), { mode: 0o755 });
  return file;
}

async function prepare(cluster: StartedAgents): Promise<void> {
  for (const { apiPort } of cluster.nodes) {
    const isReady = async (api: ApiConnection) => (await api.ask('GET', '/readyz')).code === 200;
    await until('the API is ready', () => connected({ ...cluster.target, port: apiPort }, isReady));
  }
  await connected(cluster.target, prepareLoads);
}

async function compareLoad(
  load: Load,
  role: Role,
  clusters: Readonly<Record<'ours' | 'theirs', StartedAgents>>,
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
  cluster: StartedAgents,
  milliseconds: number,
): Promise<Figures> {
  const target = { ...cluster.target, port: (await nodeWith(role, cluster)).apiPort };
  const before = processorUseOf(cluster.nodes);
  const { figure, requests } = await connected(target, (api) => load.measure({ api, target, milliseconds }));
  const after = processorUseOf(cluster.nodes);
  return {
    figure,
    processorMilliseconds: (after.milliseconds - before.milliseconds) / requests,
    switches: (after.switches - before.switches) / requests,
  };
}

async function nodeWith(role: Role, { nodes }: StartedAgents): Promise<TestNode> {
  return await until(`a node is the ${role}`, async () => {
    for (const node of nodes) {
      const [{ id }, { leader }] = await Promise.all([node.info(), node.status()]);
      if (leader !== null && (leader === id) === (role === 'leader')) return node;
    }
    return null;
  });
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

function memoryOf({ nodes }: StartedAgents): Figures {
  return { figure: nodes.reduce((sum, node) => sum + megabytesOf(node, 'VmRSS'), 0) };
}
