/** Runs the operations of `site-operations.ts`. Each returns the lines to print. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Input } from '../../runtime/cli/words/command.ts';
import { DownloadError } from '../../runtime/components/downloads/download-error.ts';
import { YamlFaultsError } from '../../runtime/config/yaml-faults.ts';
import { FleetError } from '../../runtime/machine/updates/source/fleet-error.ts';
import { BuildError } from '../base/build-error.ts';
import { readInput } from '../builder/recipe/read-input.ts';
import { addSites } from '../fleet/sites/add-sites.ts';
import { describeWideRights, readAddress } from '../fleet/sites/buckets/read-address.ts';
import { createFleet, findSite, lockFleet, writeFleet } from '../fleet/sites/change-fleet.ts';
import { checkSite } from '../fleet/sites/read-sites.ts';
import { fleetDirectoryOf, warn } from './fleet-operation.ts';

type Words = readonly string[];

const operations = { create, add, remove };
export type SiteOperation = keyof typeof operations;

export async function runSiteOperation(name: SiteOperation, input: Input, args: Words): Promise<void> {
  const lines = await operations[name](fleetDirectoryOf(input), input, args).catch(explainFailure);
  process.stdout.write(`${lines.join('\n')}\n`);
}

export function explainFailure(error: Error): never {
  const isExpected =
    'syscall' in error || [DownloadError, FleetError, YamlFaultsError].some((kind) => error instanceof kind);
  throw isExpected ? new BuildError('publish', error.message) : error;
}

async function create(directory: string, input: Input, [address = '']: Words): Promise<Words> {
  const ca = (await readOption(input, 'ca')) ?? '';
  const bucket = readAddress({ address, region: input.text('region'), ca });
  await createFleet(directory, bucket);
  const warning = describeWideRights(bucket);
  if (warning !== null) warn(warning);
  return [
    `A new fleet is in ${directory}:`,
    '',
    '  fleet.json     the bucket and the list of sites',
    '  fleet.key      signs settings, manifests and requests. Secret: it controls all sites. Keep a copy.',
    '  recovery.key   replaces a stolen or lost fleet.key. Secret: move it off this computer.',
    '  reports.key    reads reports. Secret.',
    '  all/           settings.yaml and manifests for all sites',
    '',
    'Add sites with trivet factory batch --sites, or with trivet fleet add.',
  ];
}

async function add(directory: string, input: Input, [name = '']: Words): Promise<Words> {
  const credential = await readOption(input, 'credential');
  const [, id = '', secret = ''] = /^([^:\s]+)[:\s]+(.+)$/.exec(credential?.trim() ?? '') ?? [];
  if (credential !== null && id === '')
    throw new BuildError('usage', 'The file of --credential must have one line: ACCESS-KEY:SECRET-KEY');
  const site = checkSite(
    { name, id, secret, machines: '', labels: input.texts('label') },
    (why) => new BuildError('usage', `No site was added: ${why}.`),
  );
  const out = input.text('out') ?? `site-${name}`;
  return [
    `The fleet now has the site ${name}. Its files are in ${out}:`,
    '',
    ...(await addSites([site], { directory, out })),
    '',
    'Give the credential to the bucket’s server. Then run these commands for the cluster:',
    `  kubectl apply -f ${path.join(out, name, 'site-key.yaml')}`,
    '  trivet enable fleet',
  ];
}

async function remove(directory: string, _input: Input, [name = '']: Words): Promise<Words> {
  using locked = await lockFleet(directory);
  const { fleet } = locked;
  const site = findSite(fleet, name);
  writeFleet(directory, { ...fleet, sites: fleet.sites.filter((other) => other !== site) });
  return [`${name} is no longer in the fleet. Delete its credential and its files on the bucket’s server.`];
}

export async function readOption(input: Input, name: string): Promise<string | null> {
  const file = input.text(name);
  // The message must not quote a secret that was typed in place of a file's name.
  if (file !== undefined && !existsSync(file))
    throw new BuildError('usage', `--${name} must name a file that exists.`);
  return file === undefined ? null : await readInput(file, { what: `--${name}`, code: 'usage', from: '.' });
}
