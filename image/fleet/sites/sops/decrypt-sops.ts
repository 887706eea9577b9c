/**
 * Decrypts a YAML or JSON file of SOPS. Each value is encrypted by itself, with its path as associated data.
 * A MAC covers the values of all documents in their order, but no comments.
 */
import { isUtf8 } from 'node:buffer';
import { createDecipheriv, createHash, type Hash, hash } from 'node:crypto';
import { type Document, parseAllDocuments, visit } from 'yaml';
import * as z from 'zod';
import type { ManifestDocument } from '../../../../runtime/components/manifests/read/parse/split-documents.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { OpenDataKey } from './age-keys.ts';

const group = { age: z.array(z.object({ recipient: z.string(), enc: z.string() })).nullish() };
const metadataSchema = z.object({
  ...group,
  key_groups: z.array(z.object(group)).nullish(),
  lastmodified: z.string(),
  mac: z.string(),
  mac_only_encrypted: z.boolean().optional(),
});
const encrypted = /^ENC\[AES256_GCM,data:([^,]*),iv:([^,]+),tag:([^,]+),type:(\w+)\]$/;

/** An operator in the cluster decrypts objects of this kind, with its own key. */
export const operatorKind = 'SopsSecret';

interface Decryption {
  readonly key: Uint8Array;
  readonly mac: Hash;
  readonly coversPlain: boolean;
  readonly refuse: (why: string) => BuildError;
}

const restore = 'was changed without SOPS, or merged by Git: restore the file, and use "sops edit"';

/**
 * Returns each document as JSON; null if the text is not a file of SOPS.
 * @throws BuildError, which quotes no value
 */
export async function decryptSops(
  text: string,
  file: string,
  openKey: OpenDataKey,
): Promise<readonly ManifestDocument[] | null> {
  if (!text.includes('ENC[AES256_GCM,')) return null;
  const refuse = (why: string) => new BuildError('recipe', `${file}: ${why}.`);
  const documents = parseAllDocuments(text, { intAsBigInt: true, logLevel: 'silent' });
  const first = documents.find((one) => one.hasIn(['sops', 'mac']));
  if (first === undefined && documents.some(hasEncryptedValue))
    throw refuse(`it has encrypted values, but no section "sops", so it ${restore}`);
  if (first === undefined || documents.every((one) => one.get('kind') === operatorKind)) return null;
  if (documents.some(({ errors }) => errors.length > 0)) throw refuse(`it ${restore}`);
  const { data: metadata } = metadataSchema.safeParse(first.toJS().sops);
  if (metadata === undefined) throw refuse(`the section "sops" ${restore}`);
  const groups = metadata.key_groups?.length ? metadata.key_groups : [metadata];
  if (groups.length > 1 || !groups[0]!.age?.length)
    throw refuse(
      'Trivet needs age keys in one key group: name them in .sops.yaml, and run "sops updatekeys"',
    );
  const [key, mac] = [await openKey(groups[0]!.age, file), createHash('sha512')];
  const decryption = { key, mac, refuse, coversPlain: !metadata.mac_only_encrypted };
  if (metadata.mac_only_encrypted) mac.update(hash('sha256', 'sops', 'buffer'));
  const plain = documents.flatMap((document) => {
    // An object would move keys that are numbers to the front, and so change the MAC.
    const tree: unknown = document.toJS({ mapAsMap: true });
    if (tree instanceof Map) tree.delete('sops');
    const json = JSON.stringify(decryptTree(tree, [], decryption));
    const linesBefore = text.slice(0, document.range[0]).split('\n').length - 1;
    return json === '{}' ? [] : { text: json, linesBefore };
  });
  if (decrypt(metadata.mac, key, metadata.lastmodified)?.toString() !== mac.digest('hex').toUpperCase())
    throw refuse(`its MAC does not match, so it ${restore}`);
  return plain;
}

function hasEncryptedValue(document: Document): boolean {
  const values: unknown[] = [];
  visit(document, { Scalar: (_, { value }) => void values.push(value) });
  return values.some(typeOf);
}

function decryptTree(tree: unknown, path: readonly string[], decryption: Decryption): unknown {
  if (tree instanceof Map)
    return Object.fromEntries(
      [...tree].map(([key, one]) => [key, decryptTree(one, [...path, key], decryption)]),
    );
  if (Array.isArray(tree))
    return tree.filter((one) => typeOf(one) !== 'comment').map((one) => decryptTree(one, path, decryption));
  const { key, mac, coversPlain, refuse } = decryption;
  const type = typeOf(tree);
  if (type === undefined) {
    if (coversPlain && tree !== null) mac.update(formatForMac(tree));
    return typeof tree === 'bigint' ? Number(tree) : tree;
  }
  const bytes = decrypt(String(tree), key, `${path.join(':')}:`);
  if (bytes === null) throw refuse(`${path.join('.')} ${restore}`);
  if (!isUtf8(bytes)) throw refuse(`${path.join('.')} is no text: write it in Base64`);
  mac.update(bytes);
  const text = bytes.toString();
  if (type === 'int' && !Number.isSafeInteger(Number(text)))
    throw refuse(`${path.join('.')} has too many digits for a number: put it in quotes`);
  if (type === 'bool') return text.toLowerCase() === 'true';
  return type === 'int' || type === 'float' ? Number(text) : text;
}

function typeOf(value: unknown): string | undefined {
  return typeof value === 'string' ? encrypted.exec(value)?.[4] : undefined;
}

/** Returns null if the value is not authentic. */
function decrypt(value: string, key: Uint8Array, associated: string): Buffer | null {
  const [, data, iv, tag] = (encrypted.exec(value) ?? []).map((part) => Buffer.from(part, 'base64'));
  try {
    const decipher = createDecipheriv('aes-256-gcm', key, iv!, { authTagLength: 16 })
      .setAAD(Buffer.from(associated))
      .setAuthTag(tag!);
    return Buffer.concat([decipher.update(data!), decipher.final()]);
  } catch {
    return null;
  }
}

/** SOPS hashes booleans as Python prints them, and numbers without an exponent. */
function formatForMac(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  return typeof value === 'number'
    ? value.toLocaleString('en-US', { useGrouping: false, maximumSignificantDigits: 21 })
    : String(value);
}
