/**
 * `npm run bench -- pods [--rounds N] [--only trivet|kubernetes] [--starts]`: compares one node of Trivet
 * with the kubelet, kube-proxy and control plane on the PATH. The sides take turns, each on a new node.
 * `--starts` measures only how fast pods start.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { messageOf } from '../../../base/message-of.ts';
import { canStartPrivateHosts } from '../../../base/private-host/private-host.ts';
import { startTrivet } from './bench-node.ts';
import { measurePods } from './measure-pods.ts';
import { missingPrograms, startKubernetes } from './start-kubernetes.ts';

const starts = { trivet: startTrivet, kubernetes: startKubernetes };
type Side = keyof typeof starts;
/** The figures of all rounds, by the name of their row. */
type Results = Map<string, Record<Side, number[]>>;

function readOptions() {
  const {
    rounds,
    only,
    starts: onlyStarts,
  } = parseArgs({
    options: {
      rounds: { type: 'string', default: '2' },
      only: { type: 'string' },
      starts: { type: 'boolean', default: false },
    },
  }).values;
  if (!/^[1-9]$/.test(rounds)) throw new Error(`--rounds ${rounds}: it must be a whole number from 1 to 9`);
  const sides = (Object.keys(starts) as Side[]).filter((side) => side === (only ?? side));
  if (sides.length === 0) throw new Error(`--only ${only}: choose trivet or kubernetes`);
  if (sides.includes('kubernetes') && missingPrograms().length > 0)
    throw new Error(
      `${missingPrograms().join(', ')} must be on the PATH. Install conda-forge's packages kubernetes-server and kubernetes-node, or use --only trivet`,
    );
  if (!canStartPrivateHosts()) throw new Error('local nodes need root: use sudo');
  return { rounds: Number(rounds), sides, onlyStarts };
}

async function measureSide(side: Side, results: Results, onlyStarts: boolean): Promise<void> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-bench-'));
  let hasFailed = false;
  const onFailure = (error: unknown): void => {
    process.stderr.write(`${side}: ${messageOf(error)}\nThe logs are in ${directory}/logs\n`);
    [hasFailed, process.exitCode] = [true, 1];
  };
  try {
    await using bench = await starts[side](directory);
    await measurePods(
      bench,
      (row, value) => {
        process.stderr.write(`${side}: ${row}: ${shown(value)}\n`);
        results.set(row, results.get(row) ?? { trivet: [], kubernetes: [] });
        results.get(row)?.[side].push(value);
      },
      onFailure,
      onlyStarts,
    );
  } catch (error) {
    onFailure(error);
  }
  if (!hasFailed) rmSync(directory, { recursive: true });
}

function formatTable(results: Results): string {
  const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);
  const rows = [...results].map(([row, { trivet, kubernetes }]) => [
    row,
    ...[trivet, kubernetes].map((values) => values.map(shown).join(', ') || '-'),
    trivet.length === kubernetes.length ? (sum(trivet) / sum(kubernetes)).toFixed(2) : '-',
  ]);
  const head = ['Less is better', 'Trivet', 'Kubernetes', 'Ratio'];
  const widths = head.map((_, column) => Math.max(...[head, ...rows].map((cells) => cells[column]!.length)));
  return [head, widths.map((width) => '-'.repeat(width)), ...rows]
    .map((cells) => `| ${cells.map((cell, column) => cell.padEnd(widths[column]!)).join(' | ')} |\n`)
    .join('');
}

function shown(value: number): string {
  return value.toFixed(value < 50 ? 1 : 0);
}

let failureCode = 2;
try {
  const { rounds, sides, onlyStarts } = readOptions();
  failureCode = 1;
  const results: Results = new Map();
  for (let round = 0; round < rounds; round += 1)
    for (const side of sides) await measureSide(side, results, onlyStarts);
  process.stdout.write(formatTable(results));
} catch (error) {
  process.stderr.write(`bench pods: ${messageOf(error)}\n`);
  process.exitCode = failureCode;
}
