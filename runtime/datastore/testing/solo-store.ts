/** Opens the embedded store of a cluster with one node, for tests. It uses real files, but no network. */

import { mkdirSync } from 'node:fs';
import { MessageChannel, type Worker } from 'node:worker_threads';
import type { Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import type { NodeId } from '../../raft/types.ts';
import { filesWithBallast } from '../ballast.ts';
import { realDependencies, type StoreClock } from '../clock.ts';
import { RemoteCore, serveCore } from '../core-port.ts';
import type { DiskBudget } from '../disk-budget.ts';
import { EmbeddedStore } from '../embedded-store.ts';
import { readDiskBudget } from '../free-space.ts';
import { Replica } from '../replica.ts';
import { ReplicatedCore } from '../replicated-core.ts';
import { StateFiles, storagePaths } from '../state-files.ts';
import { runStorageThread, StorageThread } from '../storage-thread.ts';

export interface SoloStore {
  readonly store: EmbeddedStore;
  readonly core: ReplicatedCore;
  readonly replica: Replica;
  close(): Promise<void>;
}

export interface SoloOptions {
  readonly spaceLimitBytes?: number;
  readonly keepRevisions?: number;
  readonly historySeconds?: number;
  /** Default: the budget for the disk that holds the directory. */
  readonly budget?: DiskBudget;
  readonly clock?: StoreClock;
  /** Number of entries that are kept before the applied index. Default: 100. */
  readonly keepEntries?: number;
  /** Use the store through a message port, as on the agent's main thread. */
  readonly overPort?: boolean;
  /**
   * Number of applied entries after which the log is compacted again. Each compaction begins with a
   * checkpoint. Default: 100.
   */
  readonly compactEvery?: number;
  /** The directory contains the data of an earlier run. */
  readonly again?: boolean;
}

const id = '00000000000000aa' as NodeId;

/** Opens a store in a directory. The store is closed at the end of the test. */
export async function openSoloStore(
  t: Test,
  directory: string,
  options: SoloOptions = {},
): Promise<SoloStore> {
  const paths = storagePaths(directory);
  mkdirSync(paths.snapshots, { recursive: true });
  const dependencies = { ...realDependencies, clock: options.clock ?? realDependencies.clock };
  const budget = options.budget ?? readDiskBudget(directory);
  let core: ReplicatedCore | null = null;
  const replica = await Replica.open({
    id,
    dependencies,
    logStorage: {
      directory: paths.log,
      segmentBytes: budget.segmentBytes,
      files: filesWithBallast(paths.snapshots),
    },
    keepBytes: budget.logBytes,
    state: new StateFiles(paths, storageThreadOnThisOne(t), budget),
    founder: options.again !== true,
    heartbeatMilliseconds: 50,
    electionMilliseconds: 200,
    keepEntries: options.keepEntries ?? 100,
    compactEvery: options.compactEvery ?? 100,
    log: createLog(() => {}),
    send: () => {},
    shipSnapshot: async () => {},
    onApplied: () => core?.stateChanged(),
    onFatal: (message) => t.fail(message),
  });
  const network = {
    leader: () => replica.status().leader,
    request: async () => Promise.reject(new Error('the cluster has no other node')),
    explainUnavailable: () => 'no leader',
    clusterId: () => '00000000000000cc',
    members: () => [{ id, name: 'solo', address: '127.0.0.1:7443', learner: false }],
  };
  const { spaceLimitBytes = budget.databaseBytes, keepRevisions = 1_000_000, historySeconds = 300 } = options;
  const built = new ReplicatedCore(replica, network, {
    ...dependencies,
    version: '0.0.0',
    spaceLimitBytes,
    keepRevisions,
    historySeconds,
    log: () => {},
  });
  core = built;
  let closed = false;
  const close = async (): Promise<void> => {
    if (closed) return;
    closed = true;
    built.close();
    await replica.close();
  };
  t.teardown(close);
  const store = new EmbeddedStore(options.overPort ? throughPort(t, built) : built, realDependencies.random);
  return { store, core: built, replica, close };
}

function throughPort(t: Test, core: ReplicatedCore): RemoteCore {
  const { port1, port2 } = new MessageChannel();
  serveCore(port2, () => core);
  t.teardown(() => port1.close());
  return new RemoteCore(port1);
}

function storageThreadOnThisOne(t: Test): StorageThread {
  const { port1, port2 } = new MessageChannel();
  runStorageThread(port2);
  t.teardown(() => port1.close());
  const worker = Object.assign(port1, { terminate: async () => 0 }) as unknown as Worker;
  return new StorageThread(() => worker);
}
