import t from 'tap';
import { checkTerminalOutput } from './terminal-output.ts';

const check = (path: string, text: string) => checkTerminalOutput([{ path, text }] as never).join();

t.test('checkTerminalOutput reports private filters, and ways around the shared one', async (t) => {
  t.match(check('runtime/cli/a.ts', String.raw`text.replace(/\p{Cc}/gu, '?');`), /its own filter/);
  t.match(check('image/cli/a.ts', 'child.stdout.pipe(process.stdout);'), /past the filter/);
  t.match(check('image/fleet/a.ts', 'writeUnfiltered(output, text);'), /past the filter/);
  t.match(check('runtime/main.ts', '// filterOutput();'), /must call/);
  t.equal(check('runtime/cli/a.ts', 'process.stdout.write(text);'), '');
});
