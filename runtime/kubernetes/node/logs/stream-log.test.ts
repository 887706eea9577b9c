import { appendFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import { type LogOptions, streamLog } from './stream-log.ts';

const all: LogOptions = {
  follow: false,
  timestamps: false,
  tailLines: null,
  sinceMilliseconds: null,
  limitBytes: null,
};
const time = (second: number): string => `2026-01-01T00:00:0${second}.000000001Z`;
const lines = [
  `${time(1)} stdout F one\n`,
  `${time(2)} stderr P two, `,
  `\n${time(2)} stderr F in parts\n`,
  `${time(3)} stdout F \n`,
  `${time(4)} stdout F four\n`,
];

async function read(file: string, options: Partial<LogOptions>): Promise<string> {
  const pieces: string[] = [];
  const sink = (bytes: Uint8Array): void => void pieces.push(Buffer.from(bytes).toString());
  await streamLog(file, { ...all, ...options }, async () => true, sink, new AbortController().signal);
  return pieces.join('');
}

function makeLog(t: Test, content: string): string {
  const file = path.join(t.testdir({}), '0.log');
  writeFileSync(file, content);
  return file;
}

t.test('streamLog sends only the requested lines', async (t) => {
  const file = makeLog(t as Test, lines.join(''));
  t.equal(await read(file, {}), 'one\ntwo, in parts\n\nfour\n');
  t.equal(await read(file, { tailLines: 0 }), '');
  t.equal(await read(file, { tailLines: 1 }), 'four\n');
  t.equal(await read(file, { tailLines: 3 }), 'two, in parts\n\nfour\n');
  t.equal(await read(file, { tailLines: 4 }), 'one\ntwo, in parts\n\nfour\n');
  t.equal(await read(file, { tailLines: 100 }), 'one\ntwo, in parts\n\nfour\n');
  t.equal(await read(file, { sinceMilliseconds: Date.parse(time(3)) }), '\nfour\n');
  t.equal(await read(file, { limitBytes: 6 }), 'one\ntw');
  t.equal(
    await read(file, { timestamps: true, tailLines: 3 }),
    `${time(2)} two, in parts\n${time(3)} \n${time(4)} four\n`,
  );
});

t.test('streamLog finds the last lines of a long log', async (t) => {
  const long = Array.from(
    { length: 5_000 },
    (_, index) => `${time(1)} stdout F line ${index} ${'x'.repeat(index % 90)}\n`,
  );
  const file = makeLog(t as Test, long.join(''));
  for (const tailLines of [1, 700, 4_999]) {
    const text = await read(file, { tailLines });
    t.equal(text.split('\n').length - 1, tailLines);
    t.match(text, new RegExp(`^line ${5_000 - tailLines} `));
  }
});

t.test('streamLog follows a log until the container ends', async (t) => {
  const file = makeLog(t as Test, lines[0] as string);
  const pieces: string[] = [];
  let isEnded = false;
  const following = streamLog(
    file,
    { ...all, follow: true },
    async () => isEnded,
    (bytes) => void pieces.push(Buffer.from(bytes).toString()),
    new AbortController().signal,
  );
  appendFileSync(file, lines[4] as string);
  isEnded = true;
  await following;
  t.equal(pieces.join(''), 'one\nfour\n');
});

t.test('streamLog reads a log that has several files', async (t) => {
  const file = makeLog(t as Test, lines[4] as string);
  writeFileSync(`${file}.9`, lines[0] as string);
  writeFileSync(`${file}.10`, lines.slice(1, 4).join(''));
  t.equal(await read(file, {}), 'one\ntwo, in parts\n\nfour\n');
  for (const [tailLines, text] of [
    [1, 'four\n'],
    [2, '\nfour\n'],
    [3, 'two, in parts\n\nfour\n'],
    [4, 'one\ntwo, in parts\n\nfour\n'],
    [9, 'one\ntwo, in parts\n\nfour\n'],
  ] as const)
    t.equal(await read(file, { tailLines }), text, `${tailLines} lines`);
  t.equal(await read(file, { sinceMilliseconds: Date.parse(time(3)) }), '\nfour\n');
});

t.test('streamLog follows a log whose files are renamed and removed', async (t) => {
  const file = makeLog(t as Test, '');
  const pieces: string[] = [];
  let isEnded = false;
  const sink = (bytes: Uint8Array): void => void pieces.push(Buffer.from(bytes).toString());
  const { signal } = new AbortController();
  const following = streamLog(file, { ...all, follow: true }, async () => isEnded, sink, signal);
  const expected: string[] = [];
  for (let number = 1; number <= 12; number += 1) {
    appendFileSync(file, `${time(1)} stdout F first ${number}\n`);
    if (number % 3 === 0)
      await until('the line is read', () => pieces.join('').includes(`first ${number}\n`));
    renameSync(file, `${file}.${number}`);
    // The engine writes into the old file until it has opened the new one.
    appendFileSync(`${file}.${number}`, `${time(1)} stdout F second ${number}\n`);
    writeFileSync(file, '');
    expected.push(`first ${number}\nsecond ${number}\n`);
    if (number === 3) rmSync(`${file}.1`);
  }
  isEnded = true;
  await following;
  t.equal(pieces.join(''), expected.join(''));
});

t.test('streamLog sends no more than the last lines of a log that keeps growing', async (t) => {
  const file = makeLog(t as Test, lines.join(''));
  const pieces: string[] = [];
  const sink = (bytes: Uint8Array): void => {
    if (pieces.push(Buffer.from(bytes).toString()) < 3) appendFileSync(file, lines[0] as string);
  };
  await streamLog(file, { ...all, tailLines: 1 }, async () => false, sink, new AbortController().signal);
  t.same(pieces, ['four\n']);
});

t.test('streamLog keeps the bytes of a split character, and pads times', async (t) => {
  const file = makeLog(t as Test, '');
  writeFileSync(file, `2026-01-01T00:00:01.5Z stdout P \xc3\n${time(2)} stdout F \xa4\n`, 'latin1');
  t.equal(await read(file, { timestamps: true }), '2026-01-01T00:00:01.500000000Z ä\n');
});
