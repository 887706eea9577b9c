import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { serveAdminSocket } from '../admin/server.ts';
import { trivetAt } from '../testing/commands.ts';

t.setTimeout(300_000);

t.test('enable says when it stops waiting for an addon', async (t) => {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  const socket = path.join(directory, 'agent.sock');
  const addon = {
    name: 'storage',
    state: 'starting',
    settings: { enabled: true },
    problems: [],
    details: [],
  };
  const server = await serveAdminSocket(socket, async () => ({ addons: [addon], warnings: [] }));
  t.teardown(() => {
    server.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const enable = (seconds: number) => trivetAt({ socket }).run(`enable storage --timeout ${seconds}`);

  const late = await enable(1);
  t.equal(late.code, 0);
  t.match(late.err, /stored, but not all nodes have followed within 1 s.*trivet addons/);
  t.has(await enable(0), { code: 0, err: '' }, 'the user did not want to wait');
  addon.state = 'running';
  t.has(await enable(1), { code: 0, err: '' });
});
