/**
 * The identity of this node: a key that is created on the first boot and never copied, and an id that is
 * derived from the key. The key is on the data partition, so a machine whose disk was wiped is a new node.
 */
import { createPrivateKey, createPublicKey } from 'node:crypto';
import path from 'node:path';
import { makeDirectoryDurably, readTextIfPresent, writeFileDurably } from '../base/files/durable.ts';
import { existsSync } from '../base/host/files.ts';
import { generateKeyPairSync } from '../base/host/random.ts';
import { imageHostName } from '../config/machine/state-file.ts';
import { formerNameFile, memberFile, nodeNameFile } from '../config/member-file.ts';
import { DamagedError } from '../datastore/recovery.ts';
import { nodeIdOf } from '../peers/trust.ts';
import type { NodeId } from '../raft/types.ts';

export interface Identity {
  /** The first 16 hexadecimal digits of the SHA-256 of the public key (SPKI, DER). */
  readonly id: NodeId;
  /** The name for people. It is usually unique, but no code relies on that. */
  readonly name: string;
  /** PKCS #8 in PEM. */
  readonly privateKey: string;
  /** SPKI in PEM. */
  readonly publicKey: string;
}

/** This agent cannot use the data directory. The message says why, and what to do. */
export class DataDirectoryError extends Error {
  override readonly name = 'DataDirectoryError';
}

/**
 * The layout of the data directory. Raise this number when the layout changes: an agent refuses directories
 * with another number.
 */
const directoryFormat = 1;

/**
 * Reads the identity, or creates one if the data directory has none. Throws `DataDirectoryError` or
 * `DamagedError`.
 */
export function loadIdentity(dataDirectory: string, configuredName: string | undefined): Identity {
  makeDirectoryDurably(dataDirectory);
  checkFormat(dataDirectory);
  const directory = path.join(dataDirectory, 'identity');
  makeDirectoryDurably(directory);
  const keyFile = path.join(directory, 'key.pem');
  const privateKey = readTextIfPresent(keyFile) ?? createKey(keyFile);
  const publicKey = derivePublicKey(keyFile, privateKey);
  const id = nodeIdOf(publicKey);
  const name = configuredName ?? keptName(dataDirectory) ?? defaultName(imageHostName(), id);
  keepName(dataDirectory, name);
  return { id, name, privateKey, publicKey };
}

/**
 * Returns the name that a member has had until now. Objects of the Kubernetes API refer to a node by its
 * name, so neither a new host name nor a recovery may rename the node.
 */
function keptName(dataDirectory: string): string | null {
  const isMember = existsSync(memberFile(dataDirectory));
  return readTextIfPresent(isMember ? nodeNameFile(dataDirectory) : formerNameFile(dataDirectory));
}

function keepName(dataDirectory: string, name: string): void {
  const file = nodeNameFile(dataDirectory);
  if (readTextIfPresent(file) === name) return;
  try {
    writeFileDurably(file, name);
  } catch {
    // The disk may be full. The node can work, and the next start tries again.
  }
}

function checkFormat(dataDirectory: string): void {
  const file = path.join(dataDirectory, 'format');
  const found = readTextIfPresent(file);
  if (found === null) writeFileDurably(file, `${directoryFormat}\n`);
  else if (found.trim() !== String(directoryFormat)) {
    const text = `${dataDirectory} was written by another version of Trivet (format ${found.trim()}; this version reads format ${directoryFormat}): start the version that wrote it, or name another dataDirectory.`;
    throw new DataDirectoryError(text);
  }
}

function createKey(keyFile: string): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
  writeFileDurably(keyFile, pem);
  return pem;
}

function derivePublicKey(keyFile: string, privateKey: string): string {
  try {
    return createPublicKey(createPrivateKey(privateKey)).export({ format: 'pem', type: 'spki' }).toString();
  } catch {
    throw new DamagedError(`${keyFile} holds no usable key: this node's identity is lost.`);
  }
}

/**
 * Returns the host's name with a part of the id, as a DNS label of at most 63 characters. If the host's name
 * is `localhost`, too long, or not a DNS label, returns a name that is made from the id alone.
 */
export function defaultName(hostName: string, id: NodeId): string {
  const host = hostName.split('.')[0]?.toLowerCase() ?? '';
  const usable = /^[a-z0-9]([a-z0-9-]{0,56}[a-z0-9])?$/.test(host) && host !== 'localhost';
  return usable ? `${host}-${id.slice(0, 4)}` : `node-${id.slice(0, 8)}`;
}
