/** `npm run bench -- start`: the processor time of a command, and the cost of an agent's first start. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { formatTable } from '../../../image/dev/tables.ts';
import { messageOf } from '../../base/message-of.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { until } from '../../testing/until.ts';
import { TestNode } from '../integration/testing/test-cluster.ts';
import { megabytesOf } from './api/process-use.ts';
import { median } from './statistics.ts';

const help = `Usage: npm run bench -- start [OPTIONS]

Measures "trivet status --help" beside kubectl, and agents that found a cluster of one, without containers.

  --against FILE    also measures this executable of Trivet (repeatable)
  --installed FILE  also measures this command of an installed npm package (repeatable)
  --rounds N        number of rounds, of about one minute each (default 3)
`;
const ownProgram = path.resolve(import.meta.dirname, '../../../out/agent/trivet');
/** The kernel counts in hundredths of a second, so commands are measured in batches. */
const batch = 5;

async function main(): Promise<void> {
  const files = { type: 'string', multiple: true } as const;
  const { values } = parseArgs({
    options: { against: files, installed: files, rounds: { type: 'string' }, help: { type: 'boolean' } },
  });
  if (values.help) return void process.stdout.write(help);
  const { against = [], installed = [], rounds = '3' } = values;
  if (!/^[1-9]\d?$/.test(rounds))
    throw new Error(`--rounds ${rounds}: it must be a whole number from 1 to 99`);
  const programs = [ownProgram, ...against];
  const print = async (titles: string[], names: string[], measure: (name: string) => Promise<number[]>) => {
    const results: number[][][] = [];
    while (results.length < Number(rounds)) results.push(await Promise.all(names.map(measure)));
    const rows = names.map((name, row) => [
      name,
      ...titles.map((_, column) => median(results.map((round) => round[row]![column]!)).toFixed(0)),
    ]);
    process.stdout.write(`${formatTable([['', ...titles], ...rows])}\n`);
  };
  await print(['help, CPU ms'], ['kubectl', ...programs, ...installed], measureHelp);
  await print(['start, CPU ms', 'peak, MiB', 'at rest, MiB', 'anonymous, MiB'], programs, measureAgent);
}

async function measureHelp(program: string): Promise<number[]> {
  const words = [program === 'kubectl' ? 'get' : 'status', '--help'];
  const before = processorMilliseconds(process.pid, 'children');
  // Variables such as NODE_EXTRA_CA_CERTS would add their own time.
  for (let run = 0; run < batch; run += 1) execFileSync(program, words, { env: { PATH: process.env.PATH } });
  return [(processorMilliseconds(process.pid, 'children') - before) / batch];
}

async function measureAgent(program: string): Promise<number[]> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-bench-'));
  const [port = 0, apiPort] = await freePorts(2);
  const more = { datastore: {}, node: { containers: 'off' } };
  const environment = { NODE_EXTRA_CA_CERTS: '' };
  const addresses = [`127.0.0.1:${port}`];
  const node = new TestNode(directory, { port, apiPort, addresses, program, more, environment, expect: 1 });
  node.start();
  try {
    await until('the API has its certificate', async () => node.output.includes('API has a certificate'));
    // Meanwhile, the controllers start and create the default objects.
    await sleep(7_000);
    const milliseconds = processorMilliseconds(node.pid!, 'own');
    await sleep(45_000);
    return [
      milliseconds,
      ...(['VmHWM', 'VmRSS', 'RssAnon'] as const).map((name) => megabytesOf(node.pid!, name)),
    ];
  } finally {
    await node.stop('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Includes threads that have ended. */
function processorMilliseconds(pid: number, whose: 'own' | 'children'): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  const [user, system] = fields.slice(whose === 'own' ? 11 : 13);
  return (Number(user) + Number(system)) * 10;
}

await main().catch((error: unknown) => {
  process.stderr.write(`bench start: ${messageOf(error)}\n`);
  process.exitCode = 1;
});
