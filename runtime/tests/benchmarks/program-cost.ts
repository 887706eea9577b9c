/**
 * Compares the static and the dynamic executable: size, start time, and the memory of an idle agent. The two
 * alternate in every round, so that a temporary slowdown of the machine affects both.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { constants as zlib, zstdCompress } from 'node:zlib';
import { freePorts } from '../../testing/free-ports.ts';
import { until } from '../../testing/until.ts';
import { TestNode } from '../integration/testing/test-cluster.ts';
import { median } from './statistics.ts';

export const sides = ['static', 'dynamic'] as const;
export type Side = (typeof sides)[number];
/** Lower values are better. */
export type CostRow = { readonly name: string; readonly unit: 'MB' | 'ms' } & Readonly<Record<Side, number>>;

export interface CostOptions {
  readonly programs: Readonly<Record<Side, string>>;
  /** The agents keep their data in this directory. */
  readonly directory: string;
  readonly startRounds: number;
  readonly memoryRounds: number;
  /**
   * How long an agent is idle before its memory is read. If the time is short, the result includes memory
   * that was needed only during startup. runtime/agent/settle.ts frees that memory later.
   */
  readonly idleMilliseconds: number;
  readonly say: (line: string) => void;
}

export async function measureCost(options: CostOptions): Promise<CostRow[]> {
  const { say } = options;
  say('sizes');
  const sizes = await measureSizes(options);
  say('start without an agent');
  const lonely = await measureStarts(options, {
    '`trivet --version`': () => ['--version'],
    '`trivet status`, no agent runs': () => ['status', '--socket', path.join(options.directory, 'none')],
  });
  say('start with an agent');
  const answered = await withAgents(options, (nodes) =>
    measureStarts(options, {
      '`trivet status`, the agent answers': (side) => ['status', '--socket', nodes[side].socket],
    }),
  );
  say('memory of an idle agent');
  return [...sizes, ...lonely, ...answered, ...(await measureMemory(options))];
}

async function measureSizes({ programs }: CostOptions): Promise<CostRow[]> {
  const compressed = async (side: Side): Promise<number> => {
    const params = { [zlib.ZSTD_c_compressionLevel]: 19 };
    return (await promisify(zstdCompress)(await readFile(programs[side]), { params })).length / 1e6;
  };
  return [
    row('size', 'MB', (side) => statSync(programs[side]).size / 1e6),
    {
      name: 'size, compressed by zstd -19',
      unit: 'MB',
      static: await compressed('static'),
      dynamic: await compressed('dynamic'),
    },
  ];
}

type Words = (side: Side) => readonly string[];

/** Measures the time from the start of each command until the caller sees its end. */
async function measureStarts(
  options: CostOptions,
  commands: Readonly<Record<string, Words>>,
): Promise<CostRow[]> {
  const rows: CostRow[] = [];
  for (const [name, words] of Object.entries(commands)) {
    const run = (side: Side): number => timeOf(options.programs[side], words(side));
    // The first start is not measured: it reads the program from the disk, and a program that was made with
    // pkg also unpacks its native addon.
    for (const side of sides) run(side);
    const times = await inTurns(options.startRounds, async (side) => run(side));
    rows.push(row(name, 'ms', (side) => median(times[side])));
  }
  return rows;
}

function timeOf(program: string, words: readonly string[]): number {
  const startedAt = performance.now();
  const { error, signal, stderr } = spawnSync(program, [...words], { encoding: 'utf8' });
  const elapsed = performance.now() - startedAt;
  if (error) throw error;
  // Exit code 1 with a message is expected if no agent runs. A signal or a stack trace is a crash.
  if (signal !== null || /^\s+at /m.test(stderr)) throw new Error(`${program} ${words.join(' ')}: ${stderr}`);
  return elapsed;
}

interface Memory {
  readonly resident: number;
  readonly proportional: number;
  readonly anonymous: number;
}

/** Measures an agent that is the only node of its cluster. */
async function measureMemory(options: CostOptions): Promise<CostRow[]> {
  const measured = await inTurns(options.memoryRounds, (side, round) =>
    withAgent(options, `${side}${round}`, options.programs[side], async (node) => {
      await sleep(options.idleMilliseconds);
      return memoryOf(node.pid!);
    }),
  );
  const of = (name: string, figure: keyof Memory): CostRow =>
    row(name, 'MB', (side) => median(measured[side].map((memory) => memory[figure])));
  return [
    of('idle agent, resident memory', 'resident'),
    of('idle agent, proportional memory (PSS)', 'proportional'),
    of('idle agent, anonymous memory', 'anonymous'),
  ];
}

function memoryOf(pid: number): Memory {
  const text = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
  const megabytes = (field: string): number => {
    const kilobytes = new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(text)?.[1];
    return (Number(kilobytes) * 1_024) / 1e6;
  };
  return {
    resident: megabytes('Rss'),
    proportional: megabytes('Pss'),
    anonymous: megabytes('Anonymous'),
  };
}

async function withAgents<T>(
  options: CostOptions,
  work: (nodes: Readonly<Record<Side, TestNode>>) => Promise<T>,
): Promise<T> {
  const { programs } = options;
  return withAgent(options, 's', programs.static, (one) =>
    withAgent(options, 'd', programs.dynamic, (other) => work({ static: one, dynamic: other })),
  );
}

/**
 * The static executable founds the cluster, and `program` then starts it again. Devices found a cluster only
 * once, and under pkg the core cannot start the thread that makes certificates.
 */
async function withAgent<T>(
  { directory, programs }: CostOptions,
  name: string,
  program: string,
  work: (node: TestNode) => Promise<T>,
): Promise<T> {
  const [port = 0] = await freePorts(1);
  const addresses = [`127.0.0.1:${port}`];
  // The empty section selects the datastore defaults of a device, not those of tests.
  const more = { datastore: {} };
  const node = new TestNode(path.join(directory, name), { port, addresses, more, expect: 1 });
  node.runBy(programs.static);
  node.start();
  try {
    await until('the leader has done its first duties', () => node.output.includes('ranges of addresses'));
    await node.stop('SIGTERM');
    node.runBy(program);
    node.start();
    await untilLeading(node);
    const result = await work(node);
    if (node.output.includes('Cannot find module')) throw new Error(`${program} cannot start a thread`);
    return result;
  } catch (error) {
    throw new Error(`${String(error)}\n${node.output.slice(-2_000)}`);
  } finally {
    await node.stop('SIGKILL');
  }
}

async function untilLeading(node: TestNode): Promise<void> {
  await until('the agent leads its cluster of one', async () => (await node.status()).leader !== null);
}

async function inTurns<T>(
  rounds: number,
  measure: (side: Side, round: number) => Promise<T>,
): Promise<Record<Side, T[]>> {
  const results: Record<Side, T[]> = { static: [], dynamic: [] };
  for (let round = 0; round < rounds; round += 1) {
    const order = round % 2 === 0 ? sides : [...sides].reverse();
    for (const side of order) results[side].push(await measure(side, round));
  }
  return results;
}

function row(name: string, unit: CostRow['unit'], value: (side: Side) => number): CostRow {
  return { name, unit, static: value('static'), dynamic: value('dynamic') };
}
