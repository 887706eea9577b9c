import t from 'tap';
import { checkHostCalls } from './host-calls.ts';

function usesIn(files: Readonly<Record<string, string>>): string[] {
  const sources = Object.entries(files).map(([path, text]) => ({ path: `runtime/${path}`, text }));
  return checkHostCalls(sources).map((line) => line.replace(/^runtime\/|: use .*/g, ''));
}

t.test('checkHostCalls reports clocks, timers, randomness, files and connections', async (t) => {
  const uses = {
    'Date.now': 'const now = Date.now;',
    setTimeout: 'setTimeout(run, 1);',
    'crypto.randomUUID': 'crypto.randomUUID();',
    'randomBytes from node:crypto': "import { hash, randomBytes } from 'node:crypto';",
    'rm from node:fs/promises': "import {\n  type FileHandle,\n  rm as remove,\n} from 'node:fs/promises';",
    'net from node:net': "import net, { isIP } from 'node:net';",
  };
  for (const [use, text] of Object.entries(uses))
    t.strictSame(usesIn({ 'peers/a.ts': text }), [`peers/a.ts uses ${use}`]);
});

t.test('checkHostCalls accepts the host, given dates, methods and tests', async (t) => {
  const text =
    "import { setTimeout } from '../base/host/time.ts';\nsetTimeout(new Date(1), a.setInterval());";
  const files = { 'peers/a.ts': text, 'base/host/time.ts': 'Date.now()', 'peers/a.test.ts': 'Date.now()' };
  t.strictSame(usesIn(files), []);
});

t.test('checkHostCalls follows the files that the agent loads, but not its types', async (t) => {
  const text = "import { b } from '../base/b.ts';\nimport type { C } from '../base/c.ts';";
  const files = { 'agent/a.ts': text, 'base/b.ts': 'Date.now()', 'base/c.ts': 'Date.now()' };
  t.strictSame(usesIn(files), ['base/b.ts uses Date.now']);
});
