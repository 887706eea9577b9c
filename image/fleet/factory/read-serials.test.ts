import t from 'tap';
import { fc } from '../../../runtime/testing/fast-check.ts';
import { BuildError } from '../../base/build-error.ts';
import { readSerials } from './read-serials.ts';

const read = (text: string): readonly string[] => readSerials(text, 's.csv');

t.test('readSerials reads plain lists, and tables saved by spreadsheets', async (t) => {
  const expected = ['PF3K9ABC', '0012345', 'X 7'];
  for (const text of [
    'PF3K9ABC\n0012345\nX 7\n',
    '# from the supplier\r\n\r\nSeriennummer\r\n"PF3K9ABC"\r\n"0012345"\r\n X 7 \r\n',
    'Kasse;Serien-Nr.;Ort\n1;PF3K9ABC;Köln\n2;0012345;Bonn\n3;X 7;\n;;\n',
    'sep=;\nSerial;Kasse\nPF3K9ABC;Kasse 1\n="0012345";Kasse 2\nX 7;Kasse 3\n',
    'Serial Number,Store\nPF3K9ABC,"Main St, 5"\n"=""0012345""",x\n"X 7","two\nlines"\n',
    'S/N\tDate\nPF3K9ABC\t2026-11-01\n0012345\t\nX 7\t\n',
    'Delivery of May\n\nDate;Numéro de série\n1;PF3K9ABC\n2;0012345\n3;X 7\n',
    '#;serial\n#1;PF3K9ABC\n#2;0012345\n#3;X 7\n',
  ])
    t.same(read(text), expected, text);
  t.same(
    read('PF3K9ABC;Kasse 1;12,50\nPF3K9ABD;Kasse 2;1,00\n'),
    ['PF3K9ABC', 'PF3K9ABD'],
    'the column is found without a heading',
  );
});

t.test("readSerials refuses a maker's default text, because it is not a serial number", async (t) => {
  for (const text of ['Default string', 'N/A', 'To be filled by O.E.M.', '0000'])
    t.throws(() => read(`PF3K9ABC\n${text}\n`), { message: /^s\.csv, line 2: .* is a maker's default text/ });
});

t.test(
  'readSerials refuses unclear lists and values that a spreadsheet has changed, and says what is wrong',
  async (t) => {
    const cases: readonly (readonly [string, RegExp])[] = [
      ['PF3K9ABC\n1,23457E+11\n', /^s\.csv, line 2: "1,23457E\+11" is what a spreadsheet shows .*as text/],
      ['serial;x\nPF3K9ABC;1\n1,23457E+11;2\n', /line 3: "1,23457E\+11"/],
      ['serial,x\nPF3K9ABC,1\n1.23457E+11,2\n', /line 3: "1\.23457E\+11"/],
      ['123456789012,00\n', /"123456789012,00" is a number that a spreadsheet has reformatted/],
      ['PF3K9ABC\n#N/A\n', /line 2: "#N\/A" is a spreadsheet error/],
      ['PF3K9ABC\nPF3K9ABD\nPF3K9ABE;Kasse 3\n', /line 3: "PF3K9ABE;Kasse 3" contains a ";"/],
      ["'00123\n", /line 1: "'00123" begins with a spreadsheet's marker for text/],
      ['Gerät\nPF3K9ABC\nPF3K9ABD\n', /line 1: "Gerät" looks like the heading/],
      ['PF3K9ABC;PF3K9ABD\nPF3K9ABE;PF3K9ABF\n', /line 1: there are 2 columns, and it is not clear which/],
      ['Serial;Serial number\na1;b1\n', /line 1: several columns are called serial number/],
      ['serial;x\nPF3K9ABC;1\n;2\n', /line 3: this row has no serial number/],
      ['serial\n"PF3K9ABC\n', /line 2: a quotation mark \("\) is not closed/],
      [
        '1234567890123450\n1234567890123460\n1234567890123470\n',
        /line 1: 1234567890123450 and all other long numbers have only zeros/,
      ],
      ['PF3K9ABC\nPF3K9ABC\n', /line 2: the serial number PF3K9ABC is already in line 1/],
      ['# nothing\n', /^s\.csv has no serial number: write one number in each line/],
    ];
    for (const [text, message] of cases) t.throws(() => read(text), { code: 'factory', message }, text);
  },
);

t.test('readSerials returns printable serial numbers from random texts, or throws a BuildError', async () => {
  const pieces = fc.constantFrom(
    '"',
    ';',
    ',',
    '\t',
    '\n',
    '\r\n',
    '#',
    '=',
    'A1',
    'B2',
    'serial',
    ' ',
    'ä',
    '1,2E+9',
  );
  await fc.assert(
    fc.property(
      fc.array(pieces).map((some) => some.join('')),
      (text) => {
        try {
          return read(text).every((serial) => /^[\x20-\x7e]{1,64}$/.test(serial));
        } catch (error) {
          return error instanceof BuildError && error.message.startsWith('s.csv');
        }
      },
    ),
    { numRuns: 2_000 },
  );
});
