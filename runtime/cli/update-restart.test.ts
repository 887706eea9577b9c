import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { AdminRefusal, serveAdminSocket } from '../admin/server.ts';
import { prepareRestart } from './update-restart.ts';

const order = { version: '2', force: false, isUnattended: false, tell: () => {} };

/** Serves an agent that fails its first request with this code, and then forbids the restart. */
async function serveAgent(t: Test, code: string): Promise<string> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  const socket = path.join(directory, 'agent.sock');
  let requests = 0;
  const server = await serveAdminSocket(socket, async ({ method }) => {
    if (method === 'status') return { nodes: [] };
    requests += 1;
    if (requests === 1) throw new AdminRefusal(code, 'It has failed.');
    return { kind: 'risk', text: 'It has the only copy of a volume.' };
  });
  t.teardown(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  return socket;
}

t.test('a machine does not restart unchecked because its first request meets an election', async (t) => {
  await t.rejects(prepareRestart(await serveAgent(t, 'notPossible'), order), /only copy/);
});

t.test('it does not wait with --force, or for an agent that cannot help', async (t) => {
  await t.resolves(prepareRestart(await serveAgent(t, 'notPossible'), { ...order, force: true }));
  await t.resolves(prepareRestart(await serveAgent(t, 'unknownMethod'), order));
  await t.resolves(prepareRestart(path.join(t.testdir(), 'absent'), order));
});
