/** `npm run bench -- snapshots`: the pause of a database whose file has changed since the early pass. */
import { randomBytes, randomInt } from 'node:crypto';
import { closeSync, fsyncSync, mkdirSync, openSync, writeSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { type Helper, startHelper } from '../../../image/builder/native/testing/start-helper.ts';
import { formatTable } from '../../../image/dev/tables.ts';
import { messageOf } from '../../base/message-of.ts';
import { median } from './statistics.ts';

const help = `Usage: npm run bench -- snapshots [OPTIONS]

Measures the last pass of a snapshot beside cp and rsync, each until its data is on the disk.

  --mebibytes N  the size of the file (default 2048)
  --rounds N     number of rounds (default 3)
`;
const pageBytes = 8192;
/** This share of the pages changes before each pass. */
const changedShare = 0.01;

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      mebibytes: { type: 'string', default: '2048' },
      rounds: { type: 'string', default: '3' },
      help: { type: 'boolean' },
    },
  });
  if (values.help) return void process.stdout.write(help);
  const [mebibytes = 0, rounds = 0] = [values.mebibytes, values.rounds].map(Number);
  if (![mebibytes, rounds].every((one) => Number.isInteger(one) && one > 0))
    throw new Error('--mebibytes and --rounds must be whole numbers above 0.');
  await using stack = new AsyncDisposableStack();
  const helper = await startHelper({ teardown: (end) => stack.defer(end) });
  const rows = await measure(helper, mebibytes, rounds);
  console.log(formatTable([['Last pass', 'Seconds', 'Seconds without the page cache'], ...rows]));
}

async function measure({ pods, ask, shell }: Helper, mebibytes: number, rounds: number) {
  const [source, target] = [`${pods}/source`, `${pods}/target`];
  for (const directory of [source, target]) mkdirSync(directory);
  const run = async (script: string): Promise<void> => {
    const output = await shell(script);
    if (output !== '') throw new Error(`${script}: ${output}`);
  };
  const block = randomBytes(2 ** 20);
  writeAt(
    `${source}/db`,
    'w',
    Array.from({ length: mebibytes }, (_, at) => at * block.length),
    (at) => {
      // Equal blocks would let rsync find matches that a database does not have.
      for (let page = 0; page < block.length; page += 4096) block.writeDoubleLE(at + page, page);
      return block;
    },
  );
  const request = { operation: 'copyTree', source, target, index: `${pods}/index` } as const;
  await ask(request);
  const hasRsync = (await shell('command -v rsync')) !== '';
  const ways = {
    Trivet: () => ask({ ...request, isLast: true }).then(() => ask({ operation: 'syncTree', path: target })),
    'cp, all again': () => run('cp -a source/db target/db && sync -f target'),
    ...(hasRsync && {
      'rsync --inplace': () =>
        run('rsync -aI --inplace --sparse --no-whole-file source/ target && sync -f target'),
    }),
  };
  const pages = (mebibytes * 2 ** 20) / pageBytes;
  const timed = async (copy: () => Promise<unknown>, isCold: boolean): Promise<number> => {
    const offsets = Array.from({ length: pages * changedShare }, () => randomInt(pages) * pageBytes);
    writeAt(`${source}/db`, 'r+', offsets, () => randomBytes(pageBytes));
    if (isCold)
      await run('for f in source/db target/db; do dd if=$f iflag=nocache count=0 status=none; done');
    const began = performance.now();
    await copy();
    return (performance.now() - began) / 1000;
  };
  const results = Object.entries(ways).map(([name, copy]) => ({
    name,
    copy,
    warm: [] as number[],
    cold: [] as number[],
  }));
  // The ways take turns, so that a temporary slowdown of the machine affects them all.
  for (let round = 0; round < rounds; round += 1)
    for (const { copy, warm, cold } of results) {
      cold.push(await timed(copy, true));
      // This also fills the page cache.
      await run('cmp source/db target/db');
      warm.push(await timed(copy, false));
    }
  return results.map(({ name, warm, cold }) => [name, median(warm).toFixed(1), median(cold).toFixed(1)]);
}

function writeAt(
  file: string,
  flags: string,
  offsets: readonly number[],
  bytesAt: (at: number) => Buffer,
): void {
  const descriptor = openSync(file, flags);
  for (const offset of offsets) writeSync(descriptor, bytesAt(offset), 0, undefined, offset);
  fsyncSync(descriptor);
  closeSync(descriptor);
}

await main().catch((error: unknown) => {
  console.error(messageOf(error));
  process.exitCode = 1;
});
