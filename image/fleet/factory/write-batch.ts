/**
 * Makes a batch: a voucher, a bundle and a label for each device, then the signed manifest. The directory
 * appears only when it is complete.
 */
import { randomBytes } from 'node:crypto';
import { lstat, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { formatBatchKey } from '../../../runtime/cluster/vouchers/format/batch-key.ts';
import {
  type BatchDevice,
  encodeClaim,
  encodeManifest,
  type Manifest,
  signManifest,
} from '../../../runtime/cluster/vouchers/format/manifest.ts';
import { issueVoucher } from '../../../runtime/cluster/vouchers/format/voucher.ts';
import { readSettings } from '../../../runtime/config/machine/read-settings.ts';
import { checkPartialConfig } from '../../../runtime/config/partial.ts';
import { BuildError } from '../../base/build-error.ts';
import { keepOutOfGit } from '../../builder/secrets/keep-out-of-git.ts';
import { bundleText, type ClusterSection, csvText, jsonText, machineText, names } from './batch-files.ts';
import type { BatchKey } from './key-file.ts';
import { drawLabel } from './label.ts';
import type { PlannedDevice } from './plan-batch.ts';
import { makeSetUp } from './set-up-password.ts';

export interface BatchOptions {
  /** The output directory; must not exist yet. */
  readonly directory: string;
  readonly clusterName: string;
  readonly cluster: ClusterSection;
  readonly devices: readonly PlannedDevice[];
  readonly key: BatchKey;
  /** Whether each device gets a password for the set-up page. Default: true. */
  readonly hasSetUpPage?: boolean;
  readonly now: Date;
  readonly signal: AbortSignal;
  onProgress(done: number, total: number): void;
}

/** The number of devices whose files are written at the same time. */
const devicesAtOnce = 32;
const secretMode = 0o600;

/** @throws BuildError `factory`, or `interrupted` if the signal aborts. In both cases, no files are left. */
export function writeBatch(options: BatchOptions): Promise<Manifest> {
  return writeWhole(options, (unfinished) => fill(unfinished, options));
}

/** Makes a new directory that appears only when `write` has filled it. Throws like `writeBatch`. */
export async function writeWhole<Result>(
  options: { readonly directory: string; readonly signal: AbortSignal | undefined },
  write: (unfinished: string) => Promise<Result>,
): Promise<Result> {
  const { directory } = options;
  if (await exists(directory))
    throw new BuildError(
      'factory',
      `${directory} exists already, and a batch is never overwritten: its devices may have been shipped. Name another directory with --out.`,
    );
  // A temporary directory beside the output; `resolve` removes a trailing slash.
  const unfinished = `${path.resolve(directory)}.${process.pid}`;
  try {
    await mkdir(unfinished, { recursive: true, mode: 0o700 });
    keepOutOfGit(unfinished);
    const result = await write(unfinished);
    await rename(unfinished, directory);
    return result;
  } catch (cause) {
    await rm(unfinished, { recursive: true, force: true }).catch(() => {});
    if (options.signal?.aborted)
      throw new BuildError('interrupted', 'Stopped. No batch was made.', { cause });
    if (cause instanceof BuildError) throw cause;
    throw new BuildError(
      'factory',
      `The batch cannot be written to ${directory}: ${(cause as Error).message}`,
      {
        cause,
      },
    );
  }
}

async function fill(directory: string, options: BatchOptions): Promise<Manifest> {
  const { clusterName: cluster, devices: planned, key, now } = options;
  const batch = randomBytes(4).toString('hex');
  for (const folder of [names.bundles, names.labels]) await mkdir(path.join(directory, folder));
  const devices: BatchDevice[] = [];
  for (let at = 0; at < planned.length; at += devicesAtOnce) {
    options.signal.throwIfAborted();
    const some = planned.slice(at, at + devicesAtOnce);
    devices.push(
      ...(await Promise.all(some.map((device) => writeDevice(directory, batch, device, options)))),
    );
    options.onProgress(devices.length, planned.length);
  }
  if (new Set(devices.map(({ id }) => id)).size !== devices.length)
    throw new BuildError('factory', 'Two vouchers have the same id, by chance: make the batch again.');
  const created = now.toISOString();
  const manifest: Manifest = {
    format: 1,
    batch,
    cluster,
    key: formatBatchKey(key.privateKey),
    created,
    devices,
  };
  const text = encodeManifest(manifest);
  const signature = signManifest(text, key.privateKey);
  const claim = issueVoucher(key.privateKey, { kind: 'claim', batch, cluster, name: null, serial: null });
  await writeFile(path.join(directory, names.manifest), text);
  await writeFile(path.join(directory, names.signature), signature);
  await writeFile(path.join(directory, names.csv), csvText(devices));
  await writeFile(path.join(directory, names.json), jsonText(manifest));
  const claimFile = path.join(directory, names.claim);
  await writeFile(claimFile, encodeClaim(text, signature, claim.secretText), { mode: secretMode });
  return manifest;
}

async function writeDevice(
  directory: string,
  batch: string,
  { name, serial, settings }: PlannedDevice,
  { clusterName, cluster, key, hasSetUpPage = true }: BatchOptions,
): Promise<BatchDevice> {
  const fields = { kind: 'device', batch, cluster: clusterName, name, serial } as const;
  const { id, fingerprint, batchKey, secretText } = issueVoucher(key.privateKey, fields);
  const device = { id, name, serial, fingerprint };
  const bundle = path.join(directory, names.bundles, id);
  const text = bundleText(cluster, device, secretText, batchKey);
  // Refuse a configuration that a device would refuse.
  checkPartialConfig(text, path.join(bundle, names.config));
  await mkdir(bundle, { mode: 0o700 });
  await writeFile(path.join(bundle, names.config), text, { mode: secretMode, flag: 'wx' });
  const setUp = hasSetUpPage ? makeSetUp(device) : null;
  const written = { ...settings, ...(setUp && { setUp }) };
  if (Object.keys(written).length > 0) {
    const own = machineText(written, id);
    readSettings(own, path.join(bundle, names.machine));
    await writeFile(path.join(bundle, names.machine), own, { mode: secretMode, flag: 'wx' });
  }
  await writeFile(path.join(directory, names.labels, `${id}.svg`), drawLabel(device, setUp), {
    mode: secretMode,
    flag: 'wx',
  });
  return device;
}

function exists(file: string): Promise<boolean> {
  return lstat(file).then(
    () => true,
    () => false,
  );
}
