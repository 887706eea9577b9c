import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { OfferedUpdate } from '../updates/offered-update.ts';
import { openInstaller } from './install-turn.ts';
import { firstState, type Turn } from './state.ts';
import { serve } from './testing/serve.ts';

t.test('a machine whose patch is refused twice installs the whole update', async (t) => {
  // The path of a socket must be short.
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const url = await serve(t, (request, response) => response.end(path.basename(request.url ?? '')));
  const fileOf = (content: string): Turn['file'] => {
    const sha256 = createHash('sha256').update(content).digest('hex');
    return { path: `files/${content}`, sizeBytes: content.length, sha256 };
  };
  const offered: string[] = [];
  const answer = async (connection: net.Socket): Promise<void> => {
    const update = await OfferedUpdate.receive(connection);
    const content = String(await update.read(0, update.offer.sizeBytes));
    offered.push(content);
    await update.end(content === 'whole', 'It does not fit.');
  };
  const server = net.createServer((connection) => void answer(connection));
  const socket = path.join(directory, 'update.sock');
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  t.teardown(() => server.close());
  const openShared = async (): Promise<null> => null;
  const installer = openInstaller({ url, socket, dataDirectory: directory, openShared, tell: () => {} });
  const files = { file: fileOf('whole'), patch: fileOf('patch') };
  const turn: Turn = { node: 'n1', version: '2', phase: 'install', ...files };
  await t.rejects(installer.install(turn, firstState), { message: 'It does not fit.' });
  await t.rejects(installer.install(turn, firstState), { message: 'It does not fit.' });
  await installer.install(turn, firstState);
  t.same(offered, ['patch', 'patch', 'whole']);
  t.equal(installer.holds(), files.file.sha256);
});
