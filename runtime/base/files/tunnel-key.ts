/** Provides this node's WireGuard key. It is created once, and stays on the node's disk. */
import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { makeDirectoryDurably, writeFileDurably } from './durable.ts';

/** Both keys have 32 bytes and are written as base64. */
export interface NodeKey {
  readonly privateKey: string;
  readonly publicKey: string;
}

const keyPattern = /^[A-Za-z0-9+/]{43}=$/;
/** An X25519 key in PKCS #8 is this prefix followed by the 32 bytes of the key (RFC 8410). */
const privateKeyPrefix = Buffer.from('302e020100300506032b656e04220420', 'hex');

export function isKey(text: string): boolean {
  return keyPattern.test(text);
}

/** Reads the key from the file. Makes a new one if the file is missing or damaged. */
export function openNodeKey(file: string): NodeKey {
  const existing = readText(file);
  const privateKey = isKey(existing) ? existing : makeKey();
  if (privateKey !== existing) {
    makeDirectoryDurably(path.dirname(file));
    writeFileDurably(file, `${privateKey}\n`);
  }
  return { privateKey, publicKey: publicKeyOf(privateKey) };
}

/** Returns null if the file is missing or damaged. */
export function publicKeyIn(file: string): string | null {
  const privateKey = readText(file);
  return isKey(privateKey) ? publicKeyOf(privateKey) : null;
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}

function makeKey(): string {
  const { privateKey } = generateKeyPairSync('x25519');
  return privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(-32).toString('base64');
}

function publicKeyOf(privateKey: string): string {
  const key = Buffer.concat([privateKeyPrefix, Buffer.from(privateKey, 'base64')]);
  const parsed = createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  return createPublicKey(parsed).export({ format: 'der', type: 'spki' }).subarray(-32).toString('base64');
}
