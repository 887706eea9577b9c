import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { OfferedUpdate } from '../../machine/updates/offered-update.ts';
import { openInstaller } from './install-turn.ts';
import { firstState } from './state.ts';
import { serve } from './testing/serve.ts';
import type { Turn } from './turn.ts';

function fileOf(content: string): Turn['file'] {
  const sha256 = createHash('sha256').update(content).digest('hex');
  return { path: `files/${content}`, sizeBytes: content.length, sha256 };
}

const turn: Turn = {
  node: 'n1',
  version: '2',
  phase: 'install',
  isFresh: true,
  isByHand: false,
  before: 'unknown',
  file: fileOf('whole'),
  patch: fileOf('patch'),
};

/** Serves each file of the source. Its content is its name. */
const serveNames: RequestListener = (request, response) => response.end(path.basename(request.url ?? ''));

/** Opens an installer on a machine that accepts only the files with this content. */
async function openMachine(t: Test, listener: RequestListener, accepted: readonly string[]) {
  // The path of a socket must be short.
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const url = await serve(t, listener);
  const offered: string[] = [];
  const answer = async (connection: net.Socket): Promise<void> => {
    const update = await OfferedUpdate.receive(connection);
    const content = String(await update.read(0, update.offer.sizeBytes));
    offered.push(content);
    await update.end(accepted.includes(content), 'It does not fit.');
  };
  const server = net.createServer((connection) => void answer(connection));
  const socket = path.join(directory, 'update.sock');
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  t.teardown(() => server.close());
  const openShared = async (): Promise<null> => null;
  const installer = openInstaller({ url, socket, dataDirectory: directory, openShared, tell: () => {} });
  return { installer, offered };
}

t.test('a machine whose patch is refused twice installs the whole update', async (t) => {
  const { installer, offered } = await openMachine(t, serveNames, ['whole']);
  await t.rejects(installer.install(turn, firstState), { message: 'It does not fit.' });
  await t.rejects(installer.install(turn, firstState), { message: 'It does not fit.' });
  await installer.install(turn, firstState);
  t.same(offered, ['patch', 'patch', 'whole']);
  t.equal(installer.holds(), turn.file.sha256);
});

t.test('a machine installs the whole update if the source has lost the patch', async (t) => {
  const withoutPatch: RequestListener = (request, response) =>
    request.url?.endsWith('patch') ? response.writeHead(404).end() : serveNames(request, response);
  const { installer, offered } = await openMachine(t, withoutPatch, ['whole']);
  await t.rejects(installer.install(turn, firstState), { message: /404/ });
  await t.rejects(installer.install(turn, firstState), { message: /404/ });
  await installer.install(turn, firstState);
  t.same(offered, ['whole']);
});

t.test('a machine keeps to the patch while the network or the server fails', async (t) => {
  const faults: RequestListener[] = [
    (_, response) => response.destroy(),
    (_, response) => response.writeHead(503).end(),
    (_, response) => response.writeHead(200, { 'content-length': 5 }).write('pa', () => response.destroy()),
  ];
  const left = [...faults, ...faults];
  const failing: RequestListener = (request, response) => (left.shift() ?? serveNames)(request, response);
  const { installer, offered } = await openMachine(t, failing, ['patch', 'whole']);
  for (let tries = left.length; tries > 0 && left.length > 0; tries--)
    await t.rejects(installer.install(turn, firstState), { name: 'FleetError' });
  await installer.install(turn, firstState);
  t.same(offered, ['patch']);
});
