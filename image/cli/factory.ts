/**
 * `trivet factory batch` prepares many devices for a cluster. Each device gets a separate voucher, which
 * entitles it to enrol. `trivet factory verify` checks the files of such a batch.
 */

import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { redrawLine } from '../../runtime/base/terminal-output.ts';
import type { Input } from '../../runtime/cli/words/command.ts';
import { fingerprintOfKey } from '../../runtime/cluster/vouchers/format/batch-key.ts';
import { type Manifest, maxDevices } from '../../runtime/cluster/vouchers/format/manifest.ts';
import { BuildError } from '../base/build-error.ts';
import { type ParsedRecipe, readRecipe } from '../builder/recipe/parse.ts';
import { readInput } from '../builder/recipe/read-input.ts';
import { chooseDirectory, type KeyPlace, keyPlaceOf } from '../builder/signing/build-keys.ts';
import { refuseExampleSecret, withSecret } from '../builder/signing/complete-recipe.ts';
import { type ClusterSection, names } from '../fleet/factory/batch-files.ts';
import {
  type BatchKey,
  defaultKeyFile,
  provideBatchKey,
  readBatchPublicKey,
} from '../fleet/factory/key-file.ts';
import { planDevices } from '../fleet/factory/plan-batch.ts';
import { verifyBatch } from '../fleet/factory/verify-batch.ts';
import { type BatchOptions, writeBatch } from '../fleet/factory/write-batch.ts';
import { credentialsFile } from '../fleet/sites/add-sites.ts';
import { readSites } from '../fleet/sites/read-sites.ts';
import { writeSiteBatches } from '../fleet/sites/site-batches.ts';

/**
 * The maximum number of problems that are printed. In a longer list, the first ones would scroll off the
 * screen.
 */
const maxShownProblems = 20;
/** The time between two updates of the progress line. */
const redrawMilliseconds = 200;

export async function factoryCommand(input: Input): Promise<void> {
  const [action = '', target] = input.args;
  if (action !== 'batch' && action !== 'verify' && action !== 'install')
    throw new BuildError(
      'usage',
      `trivet factory ${action}: there is no such action; use batch RECIPE, install DIRECTORY or verify DIRECTORY.`,
    );
  if (target === undefined)
    throw new BuildError(
      'usage',
      action === 'batch'
        ? 'trivet factory batch needs a recipe.'
        : `trivet factory ${action} needs a directory.`,
    );
  if (action === 'install') return (await import('./factory-install.ts')).installBatch(target, input);
  await (action === 'batch' ? makeBatch(target, input) : checkBatches(target, input));
}

async function makeBatch(recipeFile: string, input: Input): Promise<void> {
  const out = input.text('out');
  if (out === undefined)
    throw new BuildError(
      'usage',
      'trivet factory batch needs --out DIR, a directory that does not exist yet.',
    );
  const sites = input.text('sites');
  if (sites !== undefined) return await makeSites(recipeFile, sites, out, input);
  const { name: clusterName, section: cluster, hasSetUpPage } = await readCluster(recipeFile, keysOf(input));
  const devices = planDevices({
    count: wholeNumber('--count', input.text('count')),
    first: wholeNumber('--first', input.text('first')) ?? 1,
    prefix: input.text('prefix'),
    serials: await readList(input.text('serials'), 'The list of serial numbers'),
    machines: await readList(input.text('machines'), 'The table of machines'),
  });
  const key = await provideBatchKey(input.text('key') ?? defaultKeyFile);
  const manifest = await withProgress('devices written', (run) =>
    writeBatch({ ...run, directory: out, clusterName, cluster, devices, key, hasSetUpPage, now: new Date() }),
  );
  process.stdout.write(input.flag('json') ? formatJson(out, manifest, key) : formatMade(out, manifest, key));
}

/** The keys with the cluster's secret. Default: those that the recipe names. */
function keysOf(input: Input): KeyPlace | undefined {
  return keyPlaceOf(input.text('keys'), input.flag('development'));
}

async function makeSites(recipeFile: string, file: string, directory: string, input: Input): Promise<void> {
  const fleet = input.text('fleet') ?? 'fleet';
  const count = wholeNumber('--count', input.text('count')) ?? 3;
  const { sites, ignored } = readSites(
    await readInput(file, { what: 'The table of sites', code: 'factory', from: '.' }),
    file,
  );
  if (sites.reduce((sum, { machines }) => sum + (machines ?? count), 0) > maxDevices)
    throw new BuildError(
      'usage',
      `The sites of ${file} have more than ${maxDevices} devices: make several batches.`,
    );
  for (const heading of ignored)
    process.stderr.write(
      `warning: the column ${JSON.stringify(heading)} is not used. For a label, begin its heading with "label".\n`,
    );
  const { cluster, hasSetUpPage } = await readShared(recipeFile, input);
  const key = await provideBatchKey(input.text('key') ?? defaultKeyFile);
  const files = await withProgress('sites written', (run) =>
    writeSiteBatches(sites, { ...run, directory, fleet, count, cluster, key, hasSetUpPage, now: new Date() }),
  );
  const lines = [
    `The fleet has ${sites.length} more sites. Their files are in ${directory}:`,
    '',
    '  SITE/bundles/ID          the configuration of one device: trivet flash IMAGE DEVICE --config FOLDER. Secret.',
    '  SITE/labels/ID.svg       its label, with the password of the set-up page. Secret.',
    ...files,
    '',
    `The batches are signed with ${key.file}. Back it up: whoever has it can make devices for your clusters.`,
  ];
  const facts = {
    directory,
    keyFile: { file: key.file, isNew: key.isNew },
    sites: sites.map(({ name }) => name),
  };
  process.stdout.write(`${input.flag('json') ? JSON.stringify(facts, null, 2) : lines.join('\n')}\n`);
}

/** Returns the parts of the recipe that the bundles of all sites have. */
export async function readShared(recipeFile: string, input: Input) {
  const { recipe, written } = await readWithSecret(recipeFile, keysOf(input));
  return { cluster: (written.cluster ?? {}) as ClusterSection, hasSetUpPage: recipe.network.setUpPage };
}

/** Shows the progress of `write`, and lets it clean up if the user interrupts it. */
async function withProgress<Result>(
  what: string,
  write: (run: Pick<BatchOptions, 'signal' | 'onProgress'>) => Promise<Result>,
): Promise<Result> {
  const stop = new AbortController();
  const onSignal = (): void => stop.abort();
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  const progress = showProgress(what);
  try {
    return await write({ signal: stop.signal, onProgress: progress.show });
  } finally {
    progress.end();
    process.removeListener('SIGINT', onSignal).removeListener('SIGTERM', onSignal);
  }
}

/** Only a recipe without its own secret needs the keys. */
async function readWithSecret(recipeFile: string, keys: KeyPlace | undefined): Promise<ParsedRecipe> {
  const read = await readRecipe(recipeFile);
  const { cluster } = read.recipe;
  if (keys !== 'development') refuseExampleSecret(read, recipeFile);
  if (cluster === undefined || (cluster.secret ?? cluster.token) !== undefined) return read;
  return await withSecret(read, await chooseDirectory(read, recipeFile, keys));
}

async function readCluster(
  recipeFile: string,
  keys: KeyPlace | undefined,
): Promise<{ name: string; section: ClusterSection; hasSetUpPage: boolean }> {
  const { recipe, written } = await readWithSecret(recipeFile, keys);
  if (recipe.cluster === undefined)
    throw new BuildError(
      'recipe',
      `${recipeFile} names no cluster for the devices: write a recipe that extends it and has a "cluster" section (name, secret).`,
    );
  if (recipe.cluster.secret === undefined || recipe.cluster.voucher !== undefined)
    throw new BuildError(
      'recipe',
      `${recipeFile}: cluster: the devices of a batch need the secret of their cluster, and get their vouchers from this command: give neither "token" nor "voucher".`,
    );
  return {
    name: recipe.cluster.name,
    section: written.cluster as ClusterSection,
    hasSetUpPage: recipe.network.setUpPage,
  };
}

export async function readList(
  file: string | undefined,
  what: string,
): Promise<{ file: string; text: string } | null> {
  if (file === undefined) return null;
  return { file, text: await readInput(file, { what, code: 'factory', from: '.' }) };
}

/** The output of `--sites` has a batch in each folder. */
async function checkBatches(directory: string, input: Input): Promise<void> {
  const hasSites =
    existsSync(path.join(directory, credentialsFile)) && !existsSync(path.join(directory, names.manifest));
  const sites = hasSites
    ? readdirSync(directory, { withFileTypes: true }).filter((one) => one.isDirectory())
    : [];
  if (sites.length === 0) return await checkBatch(directory, input);
  for (const { name } of sites) await checkBatch(path.join(directory, name), input);
}

async function checkBatch(directory: string, input: Input): Promise<void> {
  const [key, json] = [input.text('key'), input.flag('json')];
  const publicKey =
    key === undefined
      ? null
      : await readBatchPublicKey(await readInput(key, { what: 'The key', code: 'factory', from: '.' }), key);
  const progress = showProgress('devices checked');
  const { manifest, problems } = await verifyBatch(directory, publicKey, progress.show).finally(progress.end);
  const { batch, cluster, devices } = manifest;
  const fingerprint = fingerprintOfKey(manifest.key);
  if (json) {
    const ok = problems.length === 0;
    const facts = { ok, batch, cluster, key: manifest.key, fingerprint, devices: devices.length, problems };
    process.stdout.write(`${JSON.stringify(facts, null, 2)}\n`);
  } else if (problems.length === 0) {
    process.stdout.write(
      `${directory} is in order: batch ${batch} for the cluster "${cluster}", ${devices.length} devices, signed with the key ${fingerprint}${key === undefined ? ' (compare this fingerprint with that of your key, or give --key)' : ''}\n`,
    );
  }
  if (problems.length === 0) return;
  const more = problems.length > maxShownProblems ? [`and ${problems.length - maxShownProblems} more`] : [];
  const lines = [...problems.slice(0, maxShownProblems), ...more].map((line) => `\n  ${line}`).join('');
  throw new BuildError('verification', `${directory} does not match its manifest:${lines}`);
}

function formatMade(directory: string, manifest: Manifest, key: BatchKey): string {
  const { batch, cluster, devices } = manifest;
  return [
    `Batch ${batch} for the cluster "${cluster}", ${devices.length} devices, in ${directory}:`,
    '',
    '  bundles/ID               the configuration of one device: trivet flash IMAGE DEVICE --config FOLDER. Secret.',
    '  labels/ID.svg            a label to stick on the device: id, fingerprint and set-up password. Secret.',
    '  devices.csv, .json       all devices: id, name, serial number, fingerprint',
    '  manifest.json, .sig      the signed list of the devices',
    '  claim.json               admits the devices to an existing cluster: trivet vouchers claim FILE. Secret.',
    '',
    ...(key.isNew
      ? [`A new key was made: ${key.file}. Back it up: whoever has it can make devices for your clusters.`]
      : []),
    `The batch's key, for cluster.enrolment.vouchers: ${manifest.key}`,
    `Its fingerprint: ${fingerprintOfKey(manifest.key)}`,
    '',
  ].join('\n');
}

function formatJson(directory: string, manifest: Manifest, key: BatchKey): string {
  const { batch, cluster, devices } = manifest;
  const made = { file: key.file, isNew: key.isNew };
  const facts = { directory, batch, cluster, key: manifest.key, fingerprint: fingerprintOfKey(manifest.key) };
  return `${JSON.stringify({ ...facts, keyFile: made, devices: devices.map(({ id }) => id) }, null, 2)}\n`;
}

/** Shows progress in a line that is redrawn; only on a terminal. */
function showProgress(what: string): { show(done: number, total: number): void; end(): void } {
  let drawnAt = Number.NEGATIVE_INFINITY;
  let isDrawn = false;
  return {
    show: (done, total) => {
      const now = performance.now();
      if (!process.stderr.isTTY || (done < total && now - drawnAt < redrawMilliseconds)) return;
      drawnAt = now;
      isDrawn = true;
      redrawLine(process.stderr, `${done} of ${total} ${what}`);
    },
    end: () => {
      if (isDrawn) process.stderr.write('\n');
      isDrawn = false;
    },
  };
}

export function wholeNumber(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const number = Number(text);
  if (Number.isSafeInteger(number) && number >= 1) return number;
  throw new BuildError('usage', `${option} ${text}: it must be a whole number of at least 1.`);
}
