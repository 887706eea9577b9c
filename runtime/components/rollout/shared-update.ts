/**
 * Copies an update from another machine of the cluster, so that a site downloads each update only once. The
 * node agent of the machine with the update serves the file (`/api/v1/nodes/NAME/proxy/updates/SHA256`).
 */

import { once } from 'node:events';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { createReadStream, existsSync, statSync } from '../../base/host/files.ts';
import { sleep } from '../../base/host/time.ts';
import type { ApiServer } from '../../kubernetes/apiserver/http/api-server.ts';
import type { HttpAnswer } from '../../kubernetes/apiserver/http/exchange.ts';
import { localRequest } from '../../kubernetes/apiserver/http/local-request.ts';
import { textAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import { FleetError } from '../../machine/updates/source/fleet-error.ts';
import type { UpdatedMachine } from './machine.ts';

/** The speed limit of a copy. It leaves bandwidth for applications on most networks. */
const bytesPerSecond = 10_000_000;
const maxAskedMachines = 3;
const pieceBytes = 256 * 1024;

/** Answers a request for an update. @param sha256 the last part of the path */
export function serveSharedUpdate(directory: string, sha256: string, query: URLSearchParams): HttpAnswer {
  const file = path.join(directory, sha256);
  if (!/^[0-9a-f]{64}$/.test(sha256) || !existsSync(file))
    return textAnswer(404, 'this machine does not have the update\n');
  return streamFile(statSync(file).size, query, (start) =>
    createReadStream(file, { start, highWaterMark: pieceBytes }),
  );
}

/**
 * Answers a request for a copy of the running slot; null if this machine has no such copy. A plain copy of a
 * version with an update key is served only during the turn of a machine that lacks the key.
 */
export function serveCopy(
  { copies, openCopy, image }: Pick<UpdatedMachine, 'copies' | 'openCopy' | 'image'>,
  askedCopy: string | null,
  sha256: string,
  query: URLSearchParams,
): HttpAnswer | null {
  const copy = copies().find((one) => one.sha256 === sha256);
  if (copy === undefined) return null;
  if (image?.updateKey !== undefined && copy.encryptedFor === undefined && sha256 !== askedCopy) return null;
  return streamFile(copy.sizeBytes, query, (start) => openCopy(sha256, start));
}

function streamFile(
  sizeBytes: number,
  query: URLSearchParams,
  open: (start: number) => AsyncIterable<Uint8Array>,
): HttpAnswer {
  const start = Number(query.get('from') ?? 0);
  if (!Number.isInteger(start) || start < 0 || start > sizeBytes)
    return textAnswer(400, 'from must be a position in the update\n');
  return {
    code: 200,
    headers: { 'content-type': 'application/octet-stream' },
    body: async (sink, signal) => {
      for await (const piece of open(start)) {
        signal.throwIfAborted();
        await sink(piece);
        await sleep((piece.length / bytesPerSecond) * 1_000);
      }
    },
  };
}

/** Asks several machines, because the link to one may be broken. Resolves with null if there is none. */
export async function openFromAny(
  server: Pick<ApiServer, 'handleAs'>,
  nodes: readonly string[],
  sha256: string,
  offset: number,
): Promise<AsyncIterable<Uint8Array> | null> {
  if (nodes.length === 0) return null;
  const asked = nodes.slice(0, maxAskedMachines).map((node) => ({ node, over: new AbortController() }));
  const first = await Promise.any(
    asked.map(async ({ node, over }) => ({
      node,
      bytes: await openSharedUpdate(server, node, sha256, offset, over),
    })),
  ).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
  for (const { node, over } of asked) if (node !== first.node) over.abort();
  return first.bytes;
}

/** Rejects with `FleetError` if the machine does not answer or does not have the update. */
export async function openSharedUpdate(
  server: Pick<ApiServer, 'handleAs'>,
  node: string,
  sha256: string,
  offset: number,
  over = new AbortController(),
): Promise<AsyncIterable<Uint8Array>> {
  const { code, body } = await server.handleAs(
    masterUser,
    localRequest({
      path: `/api/v1/nodes/${encodeURIComponent(node)}/proxy/updates/${sha256}`,
      query: { from: String(offset) },
      signal: over.signal,
    }),
  );
  if (code !== 200) {
    over.abort();
    const reason = code === 404 ? 'does not have the update any more' : `has failed with status ${code}`;
    throw new FleetError(`${node} ${reason}.`);
  }
  if (typeof body !== 'function') return toAsync(body);
  const pieces = new PassThrough();
  pieces.once('close', () => over.abort());
  const write = async (bytes: Uint8Array): Promise<void> => {
    if (!pieces.write(bytes)) await once(pieces, 'drain', { signal: over.signal }).catch(() => {});
  };
  body(write, over.signal).then(
    () => pieces.end(),
    (error: Error) => pieces.destroy(over.signal.aborted ? undefined : error),
  );
  return pieces;
}

async function* toAsync(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces;
}
