import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { AdminRefusal, serveAdminSocket } from '../admin/server.ts';
import { prepareRestart } from './update-restart.ts';

const order = { version: '2', force: false, isUnattended: false, tell: () => {}, pause: async () => {} };

/** Serves an agent that fails its first requests with this code, and then forbids the restart. */
async function serveAgent(t: Test, code: string, failures = 1): Promise<string> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  const socket = path.join(directory, 'agent.sock');
  let requests = 0;
  const server = await serveAdminSocket(socket, async ({ method }) => {
    if (method === 'status') return { nodes: [] };
    requests += 1;
    if (requests <= failures) throw new AdminRefusal(code, 'It has failed.');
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

t.test('it waits for an API that is starting', async (t) => {
  await t.rejects(prepareRestart(await serveAgent(t, 'unavailable', 10), order), /only copy/);
});

t.test('it restarts if the API still fails after a minute', async (t) => {
  let waitedSeconds = 0;
  const pause = async (seconds: number): Promise<void> => {
    waitedSeconds += seconds;
  };
  await prepareRestart(await serveAgent(t, 'unavailable', Infinity), { ...order, pause });
  t.equal(waitedSeconds, 65);
});

t.test('it does not wait with --force, or for an agent that cannot help', async (t) => {
  await t.resolves(prepareRestart(await serveAgent(t, 'notPossible'), { ...order, force: true }));
  await t.resolves(prepareRestart(await serveAgent(t, 'unknownMethod'), order));
  await t.resolves(prepareRestart(await serveAgent(t, 'disabled'), order));
  await t.resolves(prepareRestart(path.join(t.testdir(), 'absent'), order));
});
