import t from 'tap';
import { chooseLines } from './last-lines.ts';

const stack = (line: string, count = 30): string[] => Array.from({ length: count }, () => line);

t.test('chooseLines keeps the line that names the error, above a long stack', async (t) => {
  for (const [error, rest] of [
    ["Error: Cannot find module 'mqtt'", [...stack('    at load (error.js:1)'), 'npm error code 1']],
    ['Error [ERR_MODULE_NOT_FOUND]: Cannot find package', stack(`    at ${'x'.repeat(300)}`, 10)],
    ['panic: assignment to entry in nil map', stack('main.main()')],
    ['Caused by: java.io.IOException: no such file', stack('  at a.b.Error: c')],
    ['2027/01/03 [emerg] unknown directive', stack('shutting down')],
  ] as const) {
    const text = chooseLines(
      ['TypeError: an earlier one'.repeat(Number(!error.includes('emerg'))), error, ...rest].join('\n'),
    );
    t.strictSame(text.split('\n').slice(0, 2), [error, '…']);
    t.ok(text.endsWith(rest.at(-1)!) && text.length <= 2_000 && text.split('\n').length <= 15);
  }
});

t.test('chooseLines returns only the end if that names the error, or if no line does', async (t) => {
  for (const last of ["KeyError: 'PORT'", 'bye']) {
    const lines = [...stack('ready'), last];
    t.equal(chooseLines(lines.join('\n')), lines.slice(-15).join('\n'));
  }
});
