/** `npm run bench -- commands`: times each command that users wait for, with a small and a large input. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { checkout } from '../../../../image/base/checkout.ts';
import { formatTable } from '../../../../image/dev/tables.ts';
import { bucketKey } from '../../../../image/fleet/testing/seaweed.ts';
import { messageOf } from '../../../base/message-of.ts';
import { Command } from '../../../testing/command.ts';
import { type Scenario, scenarios } from './scenarios.ts';
import { type Timing, timeCommand } from './trial.ts';

const help = `Usage: npm run bench -- commands [OPTIONS]

Times each command with a small input, and with one ten times as large. The group "site" needs root. Run the
group "image" twice for each checkout, because the first run also fills the cache with what all images share.

  --only GROUP,GROUP  ${Object.keys(scenarios).join(', ')} (default: all)
  --scales N,N        multiples of the small input (default 1,10)
  --checkout DIR      also measures the version in this checkout, which must have its packages
  --help              prints this text
`;

// The running scenario ends as after a failure, so that it removes its cluster and its files.
const stopped = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stopped.abort(new Error('Stopped.')));

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      only: { type: 'string', default: Object.keys(scenarios).join() },
      scales: { type: 'string', default: '1,10' },
      checkout: { type: 'string' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return void process.stdout.write(help);
  const groups = values.only.split(',');
  if (!groups.every((group) => Object.hasOwn(scenarios, group)))
    throw new Error(`--only must name some of ${Object.keys(scenarios).join(', ')}.`);
  if (!/^[1-9]\d*(,[1-9]\d*)*$/.test(values.scales))
    throw new Error('--scales must be numbers such as 1,10.');
  const checkouts = [checkout, ...(values.checkout ? [path.resolve(values.checkout)] : [])];
  const columns = values.scales
    .split(',')
    .flatMap((scale) => checkouts.map((sources) => ({ scale: Number(scale), sources })));
  const rows = new Map<string, string[]>();
  for (const scenario of groups.map((group) => scenarios[group]!))
    for (const column of columns)
      await runTrial(scenario, column, (row, { seconds, processorSeconds }) => {
        const cell = `${seconds.toFixed(1)} (${processorSeconds.toFixed(1)})`;
        rows.set(row, [...(rows.get(row) ?? [row, scenario.input]), cell]);
        console.error(`${row}, ${titleOf(column)}: ${cell}`);
      });
  console.log(formatTable([['Seconds (of CPU time)', 'Input', ...columns.map(titleOf)], ...rows.values()]));
}

interface Column {
  readonly scale: number;
  readonly sources: string;
}

function titleOf({ scale, sources }: Column): string {
  return `× ${scale}${sources === checkout ? '' : `, ${path.basename(sources)}`}`;
}

async function runTrial(
  scenario: Scenario,
  { scale, sources }: Column,
  record: (row: string, timing: Timing) => void,
): Promise<void> {
  using scratch = mkdtempDisposableSync(path.join(tmpdir(), 'trivet-bench-'));
  const directory = scratch.path;
  // The commands must not find the user's own clusters, keys and buckets.
  const { SUDO_UID: _, TRIVET_SERVER: __, ...inherited } = process.env;
  const own = { XDG_STATE_HOME: 'state', XDG_CONFIG_HOME: 'config', KUBECONFIG: 'kubeconfig' };
  const places = Object.entries(own).map(([name, file]) => [name, path.join(directory, file)]);
  const env = { ...inherited, ...bucketKey, AWS_SESSION_TOKEN: undefined, ...Object.fromEntries(places) };
  const trivet = new Command('trivet', [path.join(sources, 'image/launch/trivet.sh')], {
    cwd: directory,
    env,
  });
  await scenario.run({
    trivet,
    directory,
    scale,
    time: async (row, words, expected) => {
      stopped.signal.throwIfAborted();
      record(row, await timeCommand(trivet, words, expected));
    },
  });
}

await main().catch((error: unknown) => {
  console.error(messageOf(error));
  process.exitCode = 1;
});
