import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../runtime/testing/until.ts';
import { checkHistory, countAcknowledged, countMoves, parseReports } from './history.ts';
import { compileWriter } from './lab/lab-system.ts';
import { readWriters } from './writers.ts';

const historyOf = (...reports: string[]) =>
  reports.flatMap((text, index) => parseReports(index + 1, text) ?? []);
const three = 'found a\n1\n2\n3\n';

t.test('checkHistory accepts records that were written but not acknowledged', async (t) => {
  const history = historyOf(`${three}4`, '', 'found b 1:4\n', 'found b 1:3\n4\n', 'found a 1:3 4:5\n');
  t.same(checkHistory(history), []);
  t.same([countAcknowledged(history), countMoves(history)], [4, 2]);
});

t.test('checkHistory finds bad histories', async (t) => {
  const cases: readonly [string, string[], RegExp][] = [
    ['a lost record', [three, 'found b 1:2\n'], /1 to 3, but writer 2 on b found only 1 to 2/],
    ['a volume that was formatted again', [three, 'found a\n'], /none of them/],
    [
      'two writers, of which the older wins',
      [three, 'found b 1:1\n2\n', 'found a 1:3\n'],
      /only 1 to 1.*writer 2 on b acknowledged/,
    ],
    [
      'an outdated copy of the same length',
      [three, 'found b 1:3\n4\n', 'found a 1:4\n'],
      /4 to 4, but writer 3/,
    ],
    ['a loss after a good start', [three, 'found b 1:3\n', 'found c 1:1\n'], /writer 3 on c/],
  ];
  for (const [name, reports, expected] of cases)
    t.match(checkHistory(historyOf(...reports)).join(), expected, name);
  t.throws(() => historyOf('found a\n1\n3\n'), /damaged/);
});

t.test('the real writer continues after a kill, and notices one changed bit', async (t) => {
  const directory = t.testdir({ hurry: '' });
  const [program, file] = [path.join(directory, 'writer'), path.join(directory, 'records')];
  await compileWriter(program);
  const write = async (generation: number) => {
    const child = spawn(program, [file, directory], { env: { NODE: 'a' }, stdio: 'inherit' });
    const ended = once(child, 'exit');
    await until(
      'it writes',
      () => countAcknowledged(readWriters(directory).slice(generation - 1)) > 2,
    ).finally(() => child.kill('SIGKILL'));
    await ended;
    return checkHistory(readWriters(directory));
  };
  await write(1);
  t.same(await write(2), []);
  writeFileSync(
    file,
    readFileSync(file).map((byte, index) => (index === 300 ? byte ^ 1 : byte)),
  );
  t.match(await write(3), [/only 1 to 1/, /none of them/]);
});
