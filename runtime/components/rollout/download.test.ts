import { createHash, randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import t from 'tap';
import type { HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { completeDownload, downloadUpdate, roomForUpdate } from './download.ts';
import { openFromAny, openSharedUpdate, serveSharedUpdate } from './shared-update.ts';
import { openDownload } from './source-files.ts';
import { serve } from './testing/serve.ts';

const content = randomBytes(2_000_000);
const sha256 = createHash('sha256').update(content).digest('hex');
const file = { path: `files/${sha256}.update`, sizeBytes: content.length, sha256 };

/** Serves the file. Closes the connection after `most` bytes, as if the network had failed. */
function serveRanges(most = Number.POSITIVE_INFINITY): RequestListener {
  return ({ headers }, response) => {
    const from = Number(/bytes=(\d+)-/.exec(headers.range ?? '')?.[1] ?? 0);
    const rest = content.subarray(from);
    response.writeHead(from === 0 ? 200 : 206, { 'content-length': rest.length });
    if (rest.length <= most) response.end(rest);
    else response.write(rest.subarray(0, most), () => response.destroy());
  };
}

t.test('an interrupted download continues where it stopped', async (t) => {
  const directory = t.testdir();
  const url = await serve(t, serveRanges(900_000));
  const download = () => downloadUpdate(directory, file, (offset) => openDownload(url, file.path, offset));
  await t.rejects(download());
  t.equal(completeDownload(directory), null);
  await t.rejects(download());
  const complete = await download();
  t.ok(readFileSync(complete).equals(content));
  t.equal(completeDownload(directory), sha256);
});

t.test('an interrupted download completes even if the server ignores ranges', async (t) => {
  const directory = t.testdir({ [`${sha256}.part`]: content.subarray(0, 700_001) });
  const url = await serve(t, (_, response) => response.end(content));
  const complete = await downloadUpdate(directory, file, (offset) => openDownload(url, file.path, offset));
  t.ok(readFileSync(complete).equals(content));
});

t.test('a damaged file is deleted, and the next attempt downloads it from the beginning', async (t) => {
  const directory = t.testdir();
  writeFileSync(path.join(directory, `${sha256}.part`), Buffer.alloc(1_000));
  const url = await serve(t, serveRanges());
  const download = () => downloadUpdate(directory, file, (offset) => openDownload(url, file.path, offset));
  await t.rejects(download(), { message: /damaged/ });
  t.ok(existsSync(await download()));
});

t.test('an update that does not fit on the disk is refused before the download', async (t) => {
  const huge = { ...file, sizeBytes: 2 ** 50 };
  const neverAsked = () => Promise.reject(new Error('asked the server'));
  await t.rejects(downloadUpdate(t.testdir(), huge, neverAsked), { message: /no room .* MB can be used/ });
});

t.test('a small update fits on a disk that the pods have filled, and spares the datastore', async (t) => {
  const megabytesFor = (bavail: number): number =>
    roomForUpdate({ bavail, bfree: bavail + 256, blocks: 30_000, bsize: 1e6 }) / 1e6;
  t.strictSame([10_000, 4_000, 0].map(megabytesFor), [5_500, 300, 128]);
});

t.test('a machine can copy an update from another machine, beginning at any offset', async (t) => {
  const directory = t.testdir({ [sha256]: content });
  const server = {
    handleAs: async (_: unknown, { path: asked, query }: Pick<HttpRequest, 'path' | 'query'>) => {
      t.match(asked, /^\/api\/v1\/nodes\/n[12]\/proxy\/updates\//);
      return serveSharedUpdate(directory, asked.split('/').at(-1) ?? '', query);
    },
  };
  const target = path.join(directory, 'copy');
  const copy = await downloadUpdate(target, file, (offset) => openSharedUpdate(server, 'n1', sha256, offset));
  t.ok(readFileSync(copy).equals(content));
  const pieces: Uint8Array[] = [];
  for await (const piece of await openSharedUpdate(server, 'n1', sha256, 1_999_990)) pieces.push(piece);
  t.ok(Buffer.concat(pieces).equals(content.subarray(1_999_990)));
  await t.rejects(openSharedUpdate(server, 'n1', 'b'.repeat(64), 0), { message: /does not have/ });
  const handleAs: Parameters<typeof openFromAny>[0]['handleAs'] = async (user, request) =>
    request.path.includes('/cut-off/')
      ? { code: 503, headers: {}, body: [] }
      : server.handleAs(user, request);
  const fromAny = await openFromAny({ handleAs }, ['cut-off', 'n1', 'n2'], sha256, 0);
  t.ok((await buffer(fromAny!)).equals(content), 'one machine that answers is enough');
  await t.rejects(openFromAny({ handleAs }, ['cut-off'], sha256, 0), { message: /status 503/ });
  t.equal(serveSharedUpdate(directory, '../secret', new URLSearchParams()).code, 404);
  t.equal(serveSharedUpdate(directory, sha256, new URLSearchParams('from=-1')).code, 400);
});
