/**
 * Our etcd v3 API in front of a real etcd, for tests of the API. Any behaviour that differs from etcd must
 * then be a bug in our API.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { realClock } from '../clock.ts';
import { openEtcdStore } from '../etcd/etcd-store.ts';
import { startEtcdServer } from '../etcd/server.ts';
import type { Store } from '../store.ts';
import { startEtcd } from './etcd-process.ts';

export const dependencies = { clock: realClock, random: Math.random };

export interface Face {
  readonly socket: string;
  /** The socket's address as clients write it. */
  readonly endpoint: string;
  /** The store behind the API. */
  readonly store: Store;
}

/** Creates a directory whose path is short enough for unix sockets. It is deleted at the end of the test. */
export function shortDirectory(t: Test): string {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

export async function startFace(t: Test): Promise<Face> {
  const directory = shortDirectory(t);
  const cluster = await startEtcd(directory, 1);
  t.teardown(() => cluster.close());
  const store = openEtcdStore({ endpoints: cluster.endpoints, dependencies });
  t.teardown(() => store.close());
  const socket = path.join(directory, 'run/etcd.sock');
  const server = await startEtcdServer({ store, socket });
  t.teardown(() => server.close());
  return { socket, endpoint: `unix:${socket}`, store };
}
