/** Asks a name server from a network without any interface. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import t from 'tap';

const isolated = (words: readonly string[]) => spawnSync('unshare', ['-rn', ...words], { encoding: 'utf8' });
const cannotIsolate = isolated(['true']).status !== 0 && 'this user cannot create a network namespace';

t.test('askServer resolves with null if there is no route', { skip: cannotIsolate }, async (t) => {
  const script = `
    import { askServer } from '${path.join(import.meta.dirname, 'ask-server.ts')}';
    const { signal } = new AbortController();
    for (const isTcp of [false, true])
      console.log(await askServer(Buffer.alloc(12), { address: '192.0.2.1', port: 53 }, isTcp, signal));
  `;
  const { stdout, stderr } = isolated([process.execPath, '--input-type=module', '--eval', script]);
  t.equal(stdout, 'null\nnull\n', stderr);
});
