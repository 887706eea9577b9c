/**
 * The node's membership: its cluster, and the certificates and keys that prove it. `member.json` is written
 * last: without this file, the node is blank.
 */

import path from 'node:path';
import * as z from 'zod';
import type { BackgroundFiles } from '../../base/files/background-files.ts';
import { makeDirectoryDurably, readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { rmSync } from '../../base/host/files.ts';
import { defineRecord, RecordError, type StoredRecord } from '../../base/records/record.ts';
import { memberFile } from '../../config/member-file.ts';
import { DamagedError } from '../../datastore/recovery.ts';
import type { Credentials } from '../../peers/trust.ts';
import { type CertificateAuthority, openSealedText, sealText } from '../certificates/authority.ts';
import { DataDirectoryError, type Identity } from '../identity.ts';
import { loadSealingKey, saveSealingKey } from '../keys/sealing-key.ts';
import { type OwnCharter, ownCharterSchema } from '../vouchers/proof.ts';

export interface Membership {
  readonly credentials: Credentials;
  /**
   * The CA with its key, on the node that starts the cluster, until the datastore holds it. Otherwise null.
   * If this field is set and the consensus log is still empty, the node initializes the log.
   */
  readonly authority: CertificateAuthority | null;
  /** The charter of the cluster that this node has started, until the datastore holds it. Otherwise null. */
  readonly charter: OwnCharter | null;
  /**
   * The sealing key for `saveMembership` to save. Set only when this node has just started the cluster. Later
   * this is null, and the key is read from its own file (`loadSealingKey`).
   */
  readonly newSealingKey: Buffer | null;
}

export type OwnCluster = z.infer<typeof memberSchema>;

const memberSchema = z.object({
  clusterId: z.string().regex(/^[0-9a-f]{16}$/),
  clusterName: z.string(),
});

const advice = 'The machine must join its cluster again.';

export const ownClusterRecord = defineRecord({
  title: 'the membership of this node',
  place: { file: 'member.json' },
  version: 1,
  schema: memberSchema,
  empty: null,
  whenDamaged: { advice },
});

export const ownCharterRecord = defineRecord({
  title: 'the sealed charter of a new cluster',
  place: { file: 'pki/charter.sealed' },
  version: 1,
  schema: ownCharterSchema,
  empty: null,
  whenDamaged: { advice },
});

function pathsIn(dataDirectory: string) {
  const directory = path.join(dataDirectory, 'pki');
  return {
    directory,
    member: memberFile(dataDirectory),
    caCertificate: path.join(directory, 'ca.crt'),
    /**
     * The key is never written unsealed, because a deleted file can stay readable on the disk for a long
     * time.
     */
    caKey: path.join(directory, 'ca.key.sealed'),
    certificate: path.join(directory, 'node.crt'),
    charter: path.join(directory, 'charter.sealed'),
  };
}

/**
 * Returns the cluster to which the data in this directory belong; null on a blank node. Throws `DamagedError`
 * if `member.json` is damaged.
 */
export function loadOwnCluster(dataDirectory: string): OwnCluster | null {
  const file = memberFile(dataDirectory);
  return decodeFile(ownClusterRecord, file, readTextIfPresent(file));
}

/**
 * Returns null on a blank node. Throws `DataDirectoryError` if the directory belongs to another cluster, and
 * `DamagedError` if it is damaged.
 */
export function loadMembership(
  dataDirectory: string,
  identity: Identity,
  clusterName: string,
): Membership | null {
  const at = pathsIn(dataDirectory);
  const member = loadOwnCluster(dataDirectory);
  if (member === null) return null;
  if (member.clusterName !== clusterName) {
    throw new DataDirectoryError(
      `${dataDirectory} belongs to the cluster "${member.clusterName}", but the configuration names "${clusterName}": correct cluster.name, or name another dataDirectory to join the other cluster as a new node.`,
    );
  }
  const caCertificate = readRequired(at.caCertificate);
  return {
    credentials: {
      clusterId: member.clusterId,
      nodeId: identity.id,
      privateKey: identity.privateKey,
      certificate: readRequired(at.certificate),
      caCertificate,
    },
    authority: loadAuthority(dataDirectory, caCertificate),
    charter: loadCharter(dataDirectory),
    newSealingKey: null,
  };
}

function loadAuthority(dataDirectory: string, certificate: string): CertificateAuthority | null {
  const privateKey = readSealed(dataDirectory, pathsIn(dataDirectory).caKey);
  return privateKey === null ? null : { certificate, privateKey, cross: '', previous: '' };
}

/** Returns null if there is no file: only a founder writes one, and `forgetAuthorityKey` deletes it. */
function loadCharter(dataDirectory: string): OwnCharter | null {
  const { charter } = pathsIn(dataDirectory);
  return decodeFile(ownCharterRecord, charter, readSealed(dataDirectory, charter));
}

function readSealed(dataDirectory: string, file: string): string | null {
  const sealed = readTextIfPresent(file);
  if (sealed === null) return null;
  const sealingKey = loadSealingKey(dataDirectory);
  if (sealingKey === null) throw damaged(file);
  try {
    return openSealedText(Buffer.from(sealed, 'base64'), sealingKey);
  } catch {
    throw damaged(file);
  }
}

function writeSealed(file: string, text: string, sealingKey: Buffer): void {
  writeFileDurably(file, Buffer.from(sealText(text, sealingKey)).toString('base64'));
}

/** Saves the membership durably. After this call the node is a member, even if the power fails. */
export function saveMembership(dataDirectory: string, clusterName: string, membership: Membership): void {
  const at = pathsIn(dataDirectory);
  const { credentials, authority, charter, newSealingKey } = membership;
  makeDirectoryDurably(at.directory);
  if (newSealingKey) saveSealingKey(dataDirectory, newSealingKey);
  if (charter && newSealingKey) writeSealed(at.charter, ownCharterRecord.encode(charter), newSealingKey);
  if (authority && newSealingKey) writeSealed(at.caKey, authority.privateKey, newSealingKey);
  writeFileDurably(at.caCertificate, credentials.caCertificate);
  writeFileDurably(at.certificate, credentials.certificate);
  writeFileDurably(
    at.member,
    `${ownClusterRecord.encode({ clusterId: credentials.clusterId, clusterName })}\n`,
  );
}

/** Returns the CAs of this node's cluster, in PEM; empty on a blank node. */
export function loadAuthorities(dataDirectory: string): string {
  return readTextIfPresent(pathsIn(dataDirectory).caCertificate) ?? '';
}

/**
 * Saves renewed certificates. The CAs come first, because a node must always know the CA of its certificate.
 * Rejects if writing fails.
 */
export async function saveRenewal(
  files: BackgroundFiles,
  dataDirectory: string,
  { certificate, caCertificate }: Pick<Credentials, 'certificate' | 'caCertificate'>,
): Promise<void> {
  const at = pathsIn(dataDirectory);
  await files.write(at.caCertificate, caCertificate);
  await files.write(at.certificate, certificate);
}

/** Deletes the files with the keys of the CA and the charter, after the datastore has stored them sealed. */
export function forgetAuthorityKey(dataDirectory: string): void {
  const at = pathsIn(dataDirectory);
  rmSync(at.caKey, { force: true });
  rmSync(at.charter, { force: true });
}

function decodeFile<Value>(
  record: StoredRecord<Value, null>,
  file: string,
  text: string | null,
): Value | null {
  try {
    return record.decode(text);
  } catch (error) {
    throw error instanceof RecordError && error.code === 'damagedRecord' ? damaged(file) : error;
  }
}

function readRequired(file: string): string {
  const text = readTextIfPresent(file);
  if (text === null) throw damaged(file);
  return text;
}

function damaged(file: string): DamagedError {
  return new DamagedError(`${file} is missing or damaged: this node's membership is lost.`);
}
