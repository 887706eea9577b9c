/** Verifies the directory of a batch: the manifest's signature, and that every file matches the manifest. */
import type { KeyObject } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { parse } from 'yaml';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { orNull } from '../../../runtime/base/or-null.ts';
import { formatBatchKey } from '../../../runtime/cluster/vouchers/format/batch-key.ts';
import {
  type BatchDevice,
  type Manifest,
  readClaim,
  readSignedManifest,
} from '../../../runtime/cluster/vouchers/format/manifest.ts';
import { parseVoucher } from '../../../runtime/cluster/vouchers/format/voucher.ts';
import { readSettings } from '../../../runtime/config/machine/read-settings.ts';
import { BuildError } from '../../base/build-error.ts';
import { csvText, jsonText, names } from './batch-files.ts';
import { drawLabel } from './label.ts';

export interface VerifiedBatch {
  readonly manifest: Manifest;
  /** The problems found, each with its file; empty if the batch is intact. */
  readonly problems: readonly string[];
}

/**
 * @param key the key that must have signed the batch; null accepts the key that the manifest names.
 * @throws BuildError `verification` if the directory has no trustworthy manifest.
 */
export async function verifyBatch(
  directory: string,
  key: KeyObject | null,
  onProgress: (done: number, total: number) => void,
): Promise<VerifiedBatch> {
  const manifest = await readManifest(directory, key);
  const problems = [
    ...(await checkText(directory, names.csv, csvText(manifest.devices))),
    ...(await checkText(directory, names.json, jsonText(manifest))),
    ...(await checkClaim(directory, manifest)),
    ...(await findUnlisted(
      path.join(directory, names.bundles),
      new Set(manifest.devices.map(({ id }) => id)),
    )),
    ...(await findUnlisted(
      path.join(directory, names.labels),
      new Set(manifest.devices.map(({ id }) => `${id}.svg`)),
    )),
  ];
  for (const [index, device] of manifest.devices.entries()) {
    problems.push(...(await checkBundle(directory, device, manifest)));
    problems.push(...(await checkLabel(directory, device)));
    onProgress(index + 1, manifest.devices.length);
  }
  return { manifest, problems };
}

async function readManifest(directory: string, key: KeyObject | null): Promise<Manifest> {
  const file = path.join(directory, names.manifest);
  const text = await readFile(file, 'utf8').catch((cause: Error) => refuse(directory, cause));
  const signature = await readFile(path.join(directory, names.signature)).catch((cause: Error) =>
    refuse(directory, cause),
  );
  const manifest = readSignedManifest(text, signature);
  if ('fault' in manifest)
    throw new BuildError('verification', `${file} cannot be trusted: ${manifest.fault}.`);
  if (key !== null && formatBatchKey(key) !== manifest.key)
    throw new BuildError('verification', `${file} is not signed with the given key (--key).`);
  return manifest;
}

function refuse(directory: string, cause: Error): never {
  throw new BuildError(
    'verification',
    `${directory} is not a batch (trivet factory batch makes one): ${cause.message}`,
    { cause },
  );
}

async function checkText(
  directory: string,
  name: string,
  expected: string,
  against = 'the manifest',
): Promise<string[]> {
  const found = await readOrNull(path.join(directory, name));
  if (found === null) return [`${name} is missing`];
  return found === expected ? [] : [`${name} does not match ${against}`];
}

/** A label with another password than its bundle would lock the staff out. */
async function checkLabel(directory: string, device: BatchDevice): Promise<string[]> {
  const text = await readOrNull(path.join(directory, names.bundles, device.id, names.machine));
  const settings = orNull(() => readSettings(text ?? '', names.machine).settings);
  // `checkSettings` reports an invalid file.
  if (settings === null) return [];
  const name = path.join(names.labels, `${device.id}.svg`);
  const against = 'the manifest, or the password in its bundle';
  return await checkText(directory, name, drawLabel(device, settings.setUp ?? null), against);
}

async function checkClaim(directory: string, manifest: Manifest): Promise<string[]> {
  const text = await readOrNull(path.join(directory, names.claim));
  if (text === null) return [`${names.claim} is missing`];
  const claim = readClaim(text);
  if ('fault' in claim) return [`${names.claim}: ${claim.fault}`];
  const isSame = JSON.stringify(claim.manifest) === JSON.stringify(manifest);
  return [
    ...(isSame ? [] : [`${names.claim} is for another batch`]),
    ...(await checkSecrecy(directory, names.claim)),
  ];
}

async function checkBundle(directory: string, device: BatchDevice, manifest: Manifest): Promise<string[]> {
  const name = path.join(names.bundles, device.id, names.config);
  const text = await readOrNull(path.join(directory, name));
  if (text === null) return [`${name} is missing`];
  const problem = validateBundle(text, device, manifest);
  return [
    ...(problem === null ? [] : [`${name}: ${problem}`]),
    ...(await checkSecrecy(directory, name)),
    ...(await checkSettings(directory, device)),
  ];
}

/**
 * Checks the settings of one device (`machine.yaml`). The manifest does not cover these settings, so only
 * their format and the permissions of the file are checked.
 */
async function checkSettings(directory: string, { id }: BatchDevice): Promise<string[]> {
  const name = path.join(names.bundles, id, names.machine);
  const text = await readOrNull(path.join(directory, name));
  if (text === null) return [];
  const secrecy = await checkSecrecy(directory, name);
  try {
    readSettings(text, name);
    return secrecy;
  } catch (error) {
    return [...secrecy, messageOf(error)];
  }
}

interface Bundle {
  readonly cluster?: {
    readonly name?: unknown;
    readonly voucher?: unknown;
    readonly enrolment?: { readonly vouchers?: readonly unknown[] };
  };
  readonly node?: { readonly name?: unknown };
}

function validateBundle(text: string, device: BatchDevice, manifest: Manifest): string | null {
  const bundle = readBundle(text);
  const voucher = parseVoucher(String(bundle?.cluster?.voucher));
  if (voucher === null) return 'it has no valid voucher';
  const { id, fingerprint, name, serial } = voucher;
  const isListed =
    id === device.id &&
    fingerprint === device.fingerprint &&
    name === device.name &&
    serial === device.serial &&
    voucher.kind === 'device';
  if (!isListed) return `its voucher belongs to another device (${id})`;
  const { batchKey, batch, cluster } = voucher;
  if (batchKey !== manifest.key || batch !== manifest.batch || cluster !== manifest.cluster)
    return 'its voucher belongs to another batch';
  if (bundle?.cluster?.name !== manifest.cluster) return `cluster.name is not ${manifest.cluster}`;
  if (!bundle?.cluster?.enrolment?.vouchers?.includes(manifest.key))
    return 'cluster.enrolment.vouchers does not name the key of the batch';
  return (bundle.node?.name ?? null) === device.name ? null : `node.name is not ${device.name}`;
}

function readBundle(text: string): Bundle | null {
  try {
    return parse(text) as Bundle | null;
  } catch {
    return null;
  }
}

async function checkSecrecy(directory: string, name: string): Promise<string[]> {
  // Windows has access lists, and reports the same mode for everyone.
  if (process.platform === 'win32') return [];
  const { mode } = await stat(path.join(directory, name));
  return (mode & 0o077) === 0 ? [] : [`${name} can be read by others: chmod 600`];
}

async function findUnlisted(directory: string, listed: ReadonlySet<string>): Promise<string[]> {
  const found = await readdir(directory).catch(() => []);
  return found
    .filter((name) => !listed.has(name))
    .map((name) => `${path.basename(directory)}/${name} belongs to no device of this batch`);
}

function readOrNull(file: string): Promise<string | null> {
  return readFile(file, 'utf8').catch(() => null);
}
