import { spawnSync } from 'node:child_process';
import t from 'tap';
import { parse, stringify } from 'yaml';
import { fc } from '../testing/fast-check.ts';
import { printable, textOfLines } from './terminal-output.ts';

const pieces = fc.constantFrom(
  '\x1b',
  '[',
  '2K',
  '0m',
  '\r',
  '\n',
  '\t',
  '\x7f',
  '\x9b',
  '\u202e',
  '\\',
  '"',
  'ü',
  ' ',
);
const hostile = fc.array(pieces).map((list) => list.join(''));

t.test('printable leaves no control character, and keeps the meaning of JSON and YAML', async (t) => {
  const property = fc.property(hostile, (text) => {
    const written = stringify({ text });
    return (
      !/(?![\n\t])[\p{Cc}\p{Bidi_Control}]/u.test(printable(text)) &&
      JSON.parse(printable(JSON.stringify(text))) === text &&
      parse(printable(written, false)).text === parse(written).text
    );
  });
  await t.resolves(fc.assert(property, { numRuns: 1_000 }));
});

t.test('textOfLines keeps foreign text from forging a line', async (t) => {
  t.equal(textOfLines(['a\nnote: \x1b[31mb\x1b[1A', 'c']), 'a note: b\\u001b[1A\nc\n');
});

t.test('both command lines filter what they print', async (t) => {
  for (const main of ['../main.ts', '../../image/cli/run-builder.ts']) {
    const { stderr } = spawnSync(process.execPath, [`${import.meta.dirname}/${main}`, 'x\x1b[2K\x9b1A']);
    t.ok(String(stderr).includes('x\\u001b[2K\\u009b1A'), `${main}: ${stderr}`);
  }
});

t.test('filterOutput lets bytes pass', async (t) => {
  const program = `import { filterOutput } from '${import.meta.dirname}/terminal-output.ts';
    filterOutput(); process.stdout.write(Buffer.from([27, 0, 255])); console.log('\\0');`;
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program]);
  t.equal(stdout.toString('latin1'), '\x1b\0\xff\\u0000\n');
});
