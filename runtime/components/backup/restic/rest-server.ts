/**
 * Serves version 2 of restic's REST protocol on a Unix socket. So restic can use a disk of another node, or
 * the file of `trivet backup`, through the connections that the cluster already has.
 */
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { createHttpServer } from '../../../base/host/http.ts';
import { maxPieceBytes, type RepositoryFiles } from '../../../cluster/backup/repository.ts';

/** @param onFailure called if `files` fails, but not if restic drops a request */
export async function serveRest(
  socket: string,
  files: RepositoryFiles,
  onFailure: (error: unknown) => void,
): Promise<Disposable> {
  const watched: RepositoryFiles = (request) =>
    files(request).catch((error: unknown) => {
      onFailure(error);
      throw error;
    });
  const server = createHttpServer({ requestTimeout: 0, keepAliveTimeout: 0 }, (request, response) => {
    answer(watched, request, response).then(
      () => response.end(),
      () => response.destroy(),
    );
  });
  await once(server.listen(socket), 'listening');
  return { [Symbol.dispose]: () => server.close().closeAllConnections() };
}

async function answer(
  files: RepositoryFiles,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { method, url = '' } = request;
  // Directories are created with their first file.
  if (url.endsWith('?create=true')) return;
  const name = url.split('/').filter(Boolean).join('/');
  if (method === 'POST') await receive(files, name, request);
  else if (method === 'DELETE') await files({ action: 'remove', name });
  else if (!url.endsWith('/')) await send(files, name, request, response);
  else {
    response.setHeader('content-type', 'application/vnd.x.restic.rest.v2');
    response.write(JSON.stringify((await files({ action: 'list', name })).files));
  }
}

async function receive(files: RepositoryFiles, name: string, body: AsyncIterable<Buffer>): Promise<void> {
  const piece = Buffer.allocUnsafe(maxPieceBytes);
  let [offset, used] = [0, 0];
  const write = async (isLast: boolean): Promise<void> => {
    await files({ action: 'write', name, offset, data: piece.toString('base64', 0, used), isLast });
    [offset, used] = [offset + used, 0];
  };
  for await (const chunk of body)
    for (let done = 0; done < chunk.length;) {
      if (used === piece.length) await write(false);
      const copied = chunk.copy(piece, used, done);
      [used, done] = [used + copied, done + copied];
    }
  await write(true);
}

async function send(
  files: RepositoryFiles,
  name: string,
  { method, headers }: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { size } = await files({ action: 'read', name, offset: 0, length: 0 });
  if (size === undefined) return void response.writeHead(404);
  const [range, first = '0', last = ''] = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? '') ?? [];
  const [start, end] = [Number(first), last === '' ? size : Number(last) + 1];
  if (start > end || end > size) return void response.writeHead(416);
  response.writeHead(range === undefined ? 200 : 206, { 'content-length': end - start });
  if (method === 'HEAD') return;
  await pipeline(async function* () {
    for (let offset = start; offset < end; offset += maxPieceBytes) {
      const { data } = await files({
        action: 'read',
        name,
        offset,
        length: Math.min(maxPieceBytes, end - offset),
      });
      if (data === undefined) throw new Error(`${name} was removed`);
      yield Buffer.from(data, 'base64');
    }
  }, response);
}
