/**
 * Begins a new cluster with the state of a backup or of a surviving node. The state is first prepared in a
 * separate directory, and the next start of the agent moves it into place. So a power cut at any moment
 * leaves either the old node or the new cluster. The old data is set aside, never deleted.
 */

import path from 'node:path';
import { makeDirectoryDurably, syncDirectory, writeFileDurably } from '../../base/files/durable.ts';
import { existsSync, renameSync, rmSync } from '../../base/host/files.ts';
import { sealText } from '../../cluster/certificates/authority.ts';
import type { CertificateThread } from '../../cluster/certificates/thread.ts';
import { foundCluster } from '../../cluster/forming/founding.ts';
import type { Identity } from '../../cluster/identity.ts';
import { keptByRecovery } from '../../cluster/kept-records.ts';
import { type ApiKeys, apiKeysKey, apiKeysRecord } from '../../cluster/keys/api-keys.ts';
import { createSealingKey, readSealingKey } from '../../cluster/keys/sealing-key.ts';
import { kubernetesKey } from '../../cluster/kubernetes-version/version-record.ts';
import { type Membership, saveMembership } from '../../cluster/members/membership.ts';
import { encodePredecessors, predecessorsKey, systemPrefix } from '../../cluster/members/roster.ts';
import { rangesToKeep } from '../../cluster/network/ranges-record.ts';
import type { Voucher } from '../../cluster/vouchers/format/voucher.ts';
import { vouchersToKeep } from '../../cluster/vouchers/records.ts';
import { realDependencies } from '../../datastore/clock.ts';
import { openLogStorage } from '../../datastore/log/log-storage.ts';
import { storagePaths } from '../../datastore/state-files.ts';
import { countValues, type Renewal, renewState } from '../../datastore/state-machine/renewal.ts';
import { openStateMachine } from '../../datastore/state-machine/state-machine.ts';
import { openForReading } from '../../datastore/state-machine/tables.ts';
import { encryptedMarker } from '../../kubernetes/apiserver/storage/encryption/value-cipher.ts';
import { decodeConfiguration } from '../../raft/configuration.ts';
import type { NodeId } from '../../raft/types.ts';
import { setAside } from '../data-directory.ts';

const files = (dataDirectory: string) => {
  const directory = path.join(dataDirectory, 'renewal');
  return {
    directory,
    /** The prepared state. */
    state: path.join(directory, 'state.db'),
    /** This file is written last. If it exists, the next start begins the new cluster. */
    ready: path.join(directory, 'ready'),
    /**
     * The new cluster's sealing key, which encrypts the API keys in the prepared state. Missing if the state
     * has no API keys.
     */
    sealingKey: path.join(directory, 'sealing.key'),
  };
};

/**
 * Creates an empty directory for the preparation. Returns the path of the prepared state. The caller must
 * write a state there before it calls `prepareRenewal`.
 */
export function beginRenewal(dataDirectory: string): string {
  const at = files(dataDirectory);
  rmSync(at.directory, { recursive: true, force: true });
  makeDirectoryDurably(at.directory);
  return at.state;
}

/**
 * Rewrites the prepared state so that it describes a new cluster with this node as its only member. The
 * cluster begins at the next start. Throws `StateError`.
 */
export function prepareRenewal(
  dataDirectory: string,
  self: NodeId,
  { predecessors, apiKeys, carryOver = keptByRecovery }: RenewalOptions,
): void {
  const at = files(dataDirectory);
  const sealed = apiKeys === null ? [] : [sealWith(at.sealingKey, apiKeys)];
  renewState(at.state, {
    ownPrefix: systemPrefix,
    records: (old) => [
      { key: predecessorsKey, value: encodePredecessors(predecessors) },
      ...sealed,
      ...vouchersToKeep(old),
      ...rangesToKeep(old),
      ...[old.get(kubernetesKey) ?? []].flat(),
      ...carryOver(old),
    ],
    configuration: { voters: [self], outgoing: [], learners: [] },
    worthless: apiKeys === null ? encryptedMarker : null,
  });
  syncDirectory(at.directory);
  writeFileDurably(
    at.ready,
    'The next start of the agent begins a new cluster with the state beside this file.\n',
  );
}

/** Makes the next start of a blank node begin a cluster without data, whatever `cluster.expect` says. */
export function prepareEmptyRenewal(dataDirectory: string): void {
  beginRenewal(dataDirectory);
  writeFileDurably(files(dataDirectory).ready, 'The next start of the agent begins an empty cluster.\n');
}

export interface RenewalOptions {
  /** The IDs of the clusters that the new one replaces. */
  readonly predecessors: readonly string[];
  /**
   * The API keys that the new cluster keeps. If null, the new cluster creates new keys, and encrypted values
   * in the state are deleted.
   */
  readonly apiKeys: ApiKeys | null;
  /** Returns the settings that are kept, and changes of other keys. Default: as for a recovery. */
  readonly carryOver?: Renewal['records'];
}

/** Encrypts the API keys with a new sealing key. That key is also written to a file, as on every voter. */
function sealWith(file: string, apiKeys: ApiKeys) {
  const key = createSealingKey();
  writeFileDurably(file, `${key.toString('hex')}\n`);
  return { key: apiKeysKey, value: sealText(apiKeysRecord.encode(apiKeys), key) };
}

/** Counts the encrypted values in the prepared state. Throws `StateError`. */
export function countEncrypted(dataDirectory: string): number {
  return countValues(files(dataDirectory).state, encryptedMarker);
}

/**
 * Writes all data of this node's log and state into one new state file. The file also includes entries that
 * may be uncommitted, because the leader may already have confirmed them to a client. These entries are
 * applied only to the copy, not to the node's own state. If the recovery fails, the node continues as a
 * member of its cluster, and that cluster may have replaced these entries. The replica must be closed.
 */
export async function copyOwnState(dataDirectory: string): Promise<void> {
  const paths = storagePaths(dataDirectory);
  const log = await openLogStorage({ directory: paths.log, dependencies: realDependencies });
  try {
    const { damaged, entries } = log.recovered;
    if (damaged !== null)
      throw new Error(`The consensus log is damaged: ${damaged}. Recover from another node.`);
    const copy = beginRenewal(dataDirectory);
    copyState(paths.state, copy);
    const machine = openStateMachine(copy);
    try {
      machine.apply(entries, decodeConfiguration);
    } finally {
      machine.close();
    }
  } finally {
    await log.close();
  }
}

function copyState(from: string, to: string): void {
  const source = openForReading(from);
  try {
    source.prepare('VACUUM INTO ?').run(to);
  } finally {
    source.close();
  }
}

/**
 * Called when the agent starts. If a new cluster was prepared, begins it and returns its membership;
 * otherwise returns null.
 * @param voucher this machine's voucher
 */
export async function completeRenewal(
  dataDirectory: string,
  clusterName: string,
  identity: Identity,
  voucher: Voucher | null,
  certificates: CertificateThread,
): Promise<Membership | null> {
  const at = files(dataDirectory);
  if (!existsSync(at.ready)) {
    rmSync(at.directory, { recursive: true, force: true });
    return null;
  }
  if (existsSync(at.state)) {
    setAside(dataDirectory, 'replaced');
    renameSync(at.state, storagePaths(dataDirectory).state);
    syncDirectory(at.directory);
    syncDirectory(dataDirectory);
  }
  const founded = await foundCluster(clusterName, identity, voucher, certificates);
  const sealingKey = readSealingKey(at.sealingKey);
  const membership = sealingKey === null ? founded : { ...founded, newSealingKey: sealingKey };
  saveMembership(dataDirectory, clusterName, membership);
  rmSync(at.directory, { recursive: true, force: true });
  syncDirectory(dataDirectory);
  return membership;
}
