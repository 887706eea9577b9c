/**
 * Waits at a container's shim for its exit code. A shim is the parent of containers, and outlives containerd.
 * It speaks ttrpc: protobuf messages behind a header with length, stream and type.
 */

import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import { addAbortSignal } from 'node:stream';
import { plainMessages } from '../../../base/encoding/message-table.ts';
import { readTextIfPresent } from '../../../base/files/durable.ts';

export interface ShimPaths {
  /** containerd's `state` directory. */
  readonly state: string;
  /** The root directory of the shims, as this process sees it. */
  readonly root: string;
}

const { codec } = plainMessages({
  Request: { service: 'string 1', method: 'string 2', payload: 'WaitRequest 3' },
  WaitRequest: { id: 'string 1' },
  Response: { status: 'Status 1', payload: 'WaitResponse 2' },
  Status: { code: 'int32 1' },
  WaitResponse: { exitStatus: 'uint32 1' },
} as const);

const header = { length: 0, stream: 4, type: 8, sizeBytes: 10 } as const;
const requestType = 1;

/** Returns null if the shim does not know the container. Rejects if the shim cannot be reached. */
export async function waitAtShim(
  { state, root }: ShimPaths,
  id: string,
  signal: AbortSignal,
): Promise<number | null> {
  const shim = findShim(path.join(state, 'io.containerd.runtime.v2.task/k8s.io', id));
  if (shim === null) return null;
  const request = codec('Request').encode({
    service: `containerd.task.v${shim.version}.Task`,
    method: 'Wait',
    payload: { id },
  });
  const head = Buffer.alloc(header.sizeBytes);
  head.writeUInt32BE(request.length, header.length);
  head.writeUInt32BE(1, header.stream);
  head.writeUInt8(requestType, header.type);
  // The option `signal` of `connect` would keep the closed socket in memory until the signal aborts.
  const socket = addAbortSignal(signal, connect(path.join(root, shim.address.replace('unix://', ''))));
  socket.write(Buffer.concat([head, request]));
  let received = Buffer.alloc(0);
  for await (const bytes of socket) {
    received = Buffer.concat([received, bytes as Buffer]);
    if (isComplete(received)) break;
  }
  return exitCodeIn(received);
}

/**
 * Returns the exit code that was saved before containerd started (`image/builder/native/source/exits/`), or
 * null.
 */
export function savedExitCode({ state }: ShimPaths, id: string): number | null {
  const file = path.join(state, 'trivet-exits', id);
  return existsSync(file) ? exitCodeIn(readFileSync(file)) : null;
}

function isComplete(answer: Buffer): boolean {
  const bodyBytes = answer.length - header.sizeBytes;
  return bodyBytes >= 0 && bodyBytes >= answer.readUInt32BE(header.length);
}

function exitCodeIn(answer: Buffer): number | null {
  if (!isComplete(answer)) return null;
  const { status, payload } = codec('Response').decode(answer.subarray(header.sizeBytes));
  return status?.code ? null : (payload?.exitStatus ?? null);
}

/** containerd 2 describes the shim in `bootstrap.json`, and containerd 1 in `address`. */
function findShim(bundle: string): { readonly address: string; readonly version: number } | null {
  const bootstrap = readTextIfPresent(path.join(bundle, 'bootstrap.json'));
  if (bootstrap !== null) return JSON.parse(bootstrap);
  const address = readTextIfPresent(path.join(bundle, 'address'));
  return address === null ? null : { address: address.trim(), version: 2 };
}
