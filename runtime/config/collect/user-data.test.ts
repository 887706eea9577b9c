import { gzipSync, zstdCompressSync } from 'node:zlib';
import t from 'tap';
import { parse } from 'yaml';
import { fc } from '../../testing/fast-check.ts';
import { userDataLimitBytes } from './collected.ts';
import { readUserData } from './user-data.ts';

const read = (text: string) => readUserData(Buffer.from(text));

t.test('readUserData takes a text that begins with #trivet', async (t) => {
  for (const text of [
    '#trivet\nnode: { name: a }\n',
    '#trivet\r\nnode: { name: a }\r\n',
    '#trivet  \n',
    '#trivet',
  ])
    t.same(read(text), { kind: 'configuration', text });
  t.same(
    read('\uFEFF#trivet\na: 1'),
    { kind: 'configuration', text: '#trivet\na: 1' },
    'a text may begin with a byte-order mark, as Notepad saves it',
  );
});

t.test('readUserData returns the map "trivet:" of a #cloud-config, with its line numbers', async (t) => {
  const cases: readonly (readonly [string, unknown, number])[] = [
    [
      '#cloud-config\nusers: []\ntrivet:\n  node:\n    name: a\nruncmd:\n  - ls\n',
      { node: { name: 'a' } },
      4,
    ],
    ['#cloud-config\r\ntrivet:\r\n  node: { name: a }\r\n', { node: { name: 'a' } }, 3],
    ['#cloud-config\nusers: []\ntrivet: { node: { name: a } }\nx: 1', { node: { name: 'a' } }, 3],
    ['#cloud-config\n{ "x": [1], "trivet": { "node": { "name": "a" } } }', { node: { name: 'a' } }, 2],
    ['#cloud-config\ntrivet:\n  # why\n\n  node:\n  - a\n', { node: ['a'] }, 5],
  ];
  for (const [text, value, line] of cases) {
    const userData = read(text);
    if (userData.kind !== 'configuration') throw new Error(`${text}: ${JSON.stringify(userData)}`);
    t.same(parse(userData.text), value, text);
    t.match(userData.text.split('\n')[line - 1], /node/, 'the value keeps its line number');
  }
});

t.test('readUserData reads compressed, Base64 and UTF-16 user data', async (t) => {
  const text = '#cloud-config\ntrivet: { node: { name: a } }\n';
  const plain = read(text);
  t.equal(plain.kind, 'configuration');
  const base64 = (bytes: Uint8Array): Buffer =>
    Buffer.from(Buffer.from(bytes).toString('base64').replace(/.{20}/g, '$&\n'));
  for (const packed of [
    gzipSync(text),
    base64(Buffer.from(text)),
    base64(gzipSync(text)),
    gzipSync(base64(Buffer.from(text))),
    zstdCompressSync(text),
    Buffer.from(`\uFEFF${text}`, 'utf16le'),
    base64(Buffer.from(`\uFEFF${text}`, 'utf16le')),
  ])
    t.same(readUserData(packed), plain);
});

t.test('readUserData says why data has no configuration for Trivet', async (t) => {
  const cases: readonly (readonly [string | Buffer | null, RegExp])[] = [
    [null, /is empty/],
    ['', /is empty/],
    ['#!/bin/sh\ntrivet: {}\n', /begins with "#!\/bin\/sh", not/],
    ['#trivet-config\n', /begins with "#trivet-config", but the first line must be "#trivet"/],
    ['cluster: { name: edge }\n', /has no mark: write "#trivet" into its first line/],
    ['#cloud-config\nusers: []\n', /without a map "trivet:"/],
    ['#cloud-config\ntrivet:\n', /without a map "trivet:"/],
    ['#cloud-config\n- trivet\n', /without a map/],
    ['#cloud-config\nusers: [\n', /without a map/],
    ['Content-Type: multipart/mixed; boundary="x"\n', /is MIME with 0 parts/],
    [Buffer.from('password: K\xfcche\n', 'latin1'), /is not text that can be read \(line 1: .*not UTF-8/],
    [Buffer.from('BZh91AY'), /is packed with bzip2, which Trivet cannot unpack \(use gzip\)/],
    ['password=hunter2hunter2\n', /^does not begin with "#trivet" or "#cloud-config"$/],
  ];
  for (const [content, what] of cases) {
    const userData = readUserData(content === null ? null : Buffer.from(content));
    t.match(userData, { kind: 'other', what });
    t.notMatch(JSON.stringify(userData), 'hunter2');
    const isExpected = /is empty|without a map/.test(String(what));
    t.match(
      userData,
      { isUnderstood: isExpected },
      'only empty data and a #cloud-config without "trivet:" cause no warning, because they are certainly not for Trivet',
    );
  }
});

t.test('readUserData accepts the usual spellings of "#trivet" and "#cloud-config"', async (t) => {
  for (const start of ['# trivet', '#Trivet', ' #trivet', '\n\n#trivet', '---\n#trivet'])
    t.same(read(`${start}\nnode: { name: a }\n`), {
      kind: 'configuration',
      text: `${start}\nnode: { name: a }\n`,
    });
  const text = 'trivet: { node: { name: a } }\n';
  for (const start of ['#Cloud-Config', '# cloud-config', '## template: jinja\n#cloud-config'])
    t.match(read(`${start}\n${text}`), { kind: 'configuration', text: /node: \{ name: a \}/ });
  t.match(
    read('## template: jinja\n#cloud-config\ntrivet: { node: { name: "{{ v1.name }}" } }\n'),
    { kind: 'broken', problem: /is a template/ },
    'a template is broken if its map "trivet:" has placeholders',
  );
  t.match(
    read('#cloud-config\ntrivet: |\n  node:\n    name: a\n'),
    { kind: 'configuration', text: /^\s+\nnode:\n {2}name: a\n$/ },
    'the value of "trivet:" may be a block text',
  );
});

const mail = (...parts: readonly string[]): string =>
  [
    'Content-Type: multipart/mixed;\n boundary="===============12=="\nMIME-Version: 1.0\n',
    ...parts.map((part) => `--===============12==\n${part}`),
    '--===============12==--\n',
  ].join('\n');
const script = 'Content-Type: text/x-shellscript; charset="us-ascii"\n\n#!/bin/sh\necho hello\n';

t.test('readUserData finds the part for Trivet in a MIME multipart', async (t) => {
  const text = '#trivet\nnode: { name: küche }\n';
  const head = 'Content-Type: text/plain; charset="utf-8"\nMIME-Version: 1.0\n';
  const base64 = Buffer.from(text).toString('base64');
  for (const part of [
    `${head}Content-Transfer-Encoding: 8bit\n\n${text}`,
    `${head}Content-Transfer-Encoding: base64\n\n${base64}\n`,
    `${head}Content-Transfer-Encoding: quoted-printable\n\n#trivet\nnode: =\n{ name: =20=\nk=C3=BCc=  \nhe }\n`,
    `${head}Content-Transfer-Encoding: base64\n\n${gzipSync(text).toString('base64')}\n`,
    `Content-Type: multipart/mixed; boundary=in\n\n--in\n\n${text}\n--in--\n`,
  ]) {
    for (const whole of [
      mail(script, part),
      mail(part, script).replaceAll('\n', '\r\n'),
      `From nobody now\n${mail(part)}`,
    ]) {
      const found = readUserData(gzipSync(whole));
      t.equal(found.kind, 'configuration', part);
      t.same(parse((found as { text: string }).text), { node: { name: 'küche' } });
    }
  }
  const marked = mail(script, 'Content-Type: text/cloud-config\n\ntrivet:\n  node: { name: a }\n');
  const found = read(marked);
  t.match(found, { kind: 'configuration' });
  const line = marked.split('\n').findIndex((one) => one.includes('name: a'));
  t.match(
    (found as { text: string }).text.split('\n')[line],
    /name: a/,
    'line numbers in the result are those of the whole text',
  );
});

t.test('readUserData explains why it uses no part of a MIME multipart', async (t) => {
  t.match(read(mail(script)), { kind: 'other', what: /is MIME with 1 parts \(text\/x-shellscript\)/ });
  const ours = 'Content-Type: text/plain\n\n#trivet\nnode: {}\n';
  t.match(read(mail(ours, ours)), { kind: 'broken', problem: /several of its MIME parts/ });
  const deep = 'Content-Type: multipart/mixed; boundary=a\n\n--a\n'.repeat(1_000);
  t.equal(read(deep).kind, 'other');
});

t.test('readUserData names the fault in broken user data', async (t) => {
  t.match(read('#cloud-config\nusers: [\ntrivet:\n  a: 1\n'), { kind: 'broken', problem: /not YAML/ });
  t.match(readUserData(gzipSync('#trivet\n').subarray(0, 20)), {
    kind: 'broken',
    problem: /gzip packing is damaged/,
  });
  const bomb = gzipSync(Buffer.alloc(50 * 1024 * 1024));
  t.match(readUserData(bomb), { kind: 'broken', problem: /damaged or too large/ });
  t.match(readUserData(Buffer.alloc(userDataLimitBytes + 1, '#')), {
    kind: 'broken',
    problem: /larger than 64 KiB/,
  });
  t.match(read(`#cloud-config\ntrivet: ${'['.repeat(100_000)}`), { kind: 'broken' });
});

t.test('readUserData accepts a text without a mark if isForTrivet is true', async (t) => {
  t.match(readUserData(Buffer.from('node: {}\n'), true), { kind: 'configuration', text: 'node: {}\n' });
  t.match(
    readUserData(Buffer.from('#cloud-config\n'), true),
    { kind: 'other' },
    'a #cloud-config still needs the map "trivet:"',
  );
});

t.test('readUserData returns a result for any input', async () => {
  const start = fc.constantFrom(
    '',
    '#trivet\n',
    '#cloud-config\n',
    '#cloud-config\ntrivet:',
    'Content-Type: multipart/mixed; boundary=x\n\n--x\n',
    'H4sI',
    'I3Ry',
    '\x1f\x8b',
  );
  const yamlLike = fc
    .array(
      fc.constantFrom(
        'trivet:',
        ' ',
        '\n',
        'a',
        ':',
        '- ',
        '{',
        '}',
        '[',
        ']',
        '&x ',
        '*x',
        '"',
        "'",
        '|',
        '!!binary ',
        '<<: ',
      ),
    )
    .map((words) => words.join(''));
  const rest = fc.oneof(fc.string({ unit: 'binary' }), yamlLike);
  await fc.assert(
    fc.property(start, rest, fc.boolean(), (head, tail, isForTrivet) => {
      const bytes = Buffer.concat([Buffer.from(head, 'latin1'), Buffer.from(tail)]);
      const { kind } = readUserData(bytes, isForTrivet);
      return ['configuration', 'other', 'broken'].includes(kind);
    }),
    { numRuns: 2_000 },
  );
});

t.test('readUserData reads all frames of zstd', async (t) => {
  const skippable = Buffer.from([0x50, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 7]);
  const frames = ['#trivet\n', 'a: 1\n'].flatMap((part) => [skippable, zstdCompressSync(part)]);
  t.same(readUserData(Buffer.concat(frames)), { kind: 'configuration', text: '#trivet\na: 1\n' });
});
