/** Runs the operations of `key-operations.ts`. Each returns the lines to print. */

import type { Input } from '../../runtime/cli/words/command.ts';
import { sitePattern } from '../../runtime/components/fleet/declaration.ts';
import { idOf } from '../../runtime/components/fleet/format/keys.ts';
import { roles } from '../../runtime/components/fleet/format/roles.ts';
import { hasLabels } from '../../runtime/machine/updates/source/choose-update.ts';
import { BuildError } from '../base/build-error.ts';
import { readReports } from '../fleet/reports/read-reports.ts';
import { readAddress } from '../fleet/sites/buckets/read-address.ts';
import { findSite } from '../fleet/sites/change-fleet.ts';
import { type Fleet, readFleet, type SiteEntry } from '../fleet/sites/fleet-directory.ts';
import { type ChangeOptions, changeKeys } from '../fleet/sites/keys/change-keys.ts';
import { addPerson, removePerson, rotateFleetKey } from '../fleet/sites/keys/change-people.ts';
import { trustOf } from '../fleet/sites/keys/fleet-trust.ts';
import { makePersonalKey, parsePublicKey } from '../fleet/sites/keys/own-key.ts';
import { hasConfirmed, pendingKeysOf } from '../fleet/sites/keys/pending-keys.ts';
import {
  type NewCredentials,
  type Rotation,
  revokeSite,
  rotateSites,
} from '../fleet/sites/keys/rotate-sites.ts';
import { describeObsolete, describePins, pinMachines, settleKeys } from '../fleet/sites/keys/settle-keys.ts';
import { readSites } from '../fleet/sites/read-sites.ts';
import { printableLines } from '../fleet/status/printable.ts';
import { fleetDirectoryOf, warn } from './fleet-operation.ts';
import { readLabels } from './fleet-status.ts';
import { explainFailure, readOption } from './sites.ts';

type Words = readonly string[];

export const keyCommands = { keygen, people, rotate, revoke, keys };
export type KeyOperation = keyof typeof keyCommands;

export async function runKeyOperation(name: KeyOperation, input: Input, args: Words): Promise<void> {
  process.stdout.write(printableLines(await keyCommands[name](input, args).catch(explainFailure)));
}

async function keygen(input: Input): Promise<Words> {
  const directory = fleetDirectoryOf(input);
  await readFleet(directory);
  return [
    `Your key is personal.key in ${directory}. Keep it secret, and ask the fleet’s owner to run:`,
    `  trivet fleet people add NAME --role ROLE --key ${makePersonalKey(directory)}`,
  ];
}

async function people(input: Input, [action = 'list', name]: Words): Promise<Words> {
  const options: ChangeOptions = { ...optionsOf(input), signs: ['people'] };
  if (action === 'remove' && name) return await changeKeys(options, removePerson(name));
  const { list, fleetKey } = trustOf(await readFleet(fleetDirectoryOf(input)));
  const all = list?.people ?? [];
  if (action === 'list' && !name)
    return [{ name: 'fleet.key', role: 'owner', signingKey: fleetKey }, ...all].map(
      (one) => `${one.name.padEnd(20)} ${one.role.padEnd(10)} ${idOf(one.signingKey)}`,
    );
  if (action !== 'add' || !name) refuse('Use trivet fleet people with list, add NAME or remove NAME.');
  if (!sitePattern.test(name) || name === 'owner')
    refuse('A name has up to 63 lower-case letters, digits and hyphens, and is not "owner".');
  const role = roles.find((one) => one === input.text('role'));
  if (role === undefined || role === 'owner')
    refuse('--role must be viewer, support, operator or publisher.');
  const [word, known] = [input.text('key'), all.find((one) => one.name === name)];
  const key = word === undefined && known ? known : parsePublicKey(word ?? '');
  return await changeKeys(options, addPerson({ ...key, name, role }));
}

async function rotate(input: Input, [what = '', ...names]: Words): Promise<Words> {
  if (what === 'fleet-key') {
    if (names.length > 0) refuse('The fleet key changes for all sites: name none.');
    return await rotateFleetKey(optionsOf(input), input.text('recoveryKey'));
  }
  const rotation = await readRotation(input, what);
  if ([names.length > 0, input.flag('label'), input.flag('all')].filter(Boolean).length !== 1)
    refuse('Choose the sites in one way: by their names, with --label, or with --all.');
  return await changeKeys({ ...optionsOf(input, names), goal: rotation.bucket }, rotateSites(rotation));
}

async function readRotation(input: Input, what: string): Promise<Rotation> {
  const [isByHand, keeps] = [input.flag('byHand'), input.flag('keepCredentials')];
  if (what === 'site-key') {
    return { hasSeed: true, isByHand, credentials: isByHand ? await readCredentials(input) : undefined };
  }
  if (what === 'credential') {
    return { credentials: await readCredentials(input) };
  }
  if (what !== 'bucket')
    refuse(`"${what}" cannot be rotated: use site-key, credential, bucket or fleet-key.`);
  const address = input.text('to') ?? refuse('Name the new bucket with --to ADDRESS.');
  const bucket = readAddress({
    address,
    region: input.text('region'),
    ca: (await readOption(input, 'ca')) ?? '',
  });
  return { bucket, credentials: keeps ? undefined : await readCredentials(input) };
}

async function revoke(input: Input, names: Words): Promise<Words> {
  const [stolen, isByHand] = [input.texts('machine'), input.flag('byHand')];
  if ([stolen.length > 0, input.flag('keyOnly'), isByHand].filter(Boolean).length !== 1)
    refuse('A stolen machine must not get the new key. Use one of --machine NAME, --key-only and --by-hand.');
  return await changeKeys(
    optionsOf(input, names),
    revokeSite(stolen, await readCredentials(input), isByHand),
  );
}

async function keys(input: Input, [action = 'show', ...names]: Words): Promise<Words> {
  if (action === 'sync') return await changeKeys(optionsOf(input, names), settleKeys);
  if (action === 'pin' && names.length > 0) return await changeKeys(optionsOf(input, names), pinMachines);
  if (action !== 'show') refuse('Use trivet fleet keys with show, sync or pin SITE.');
  const directory = fleetDirectoryOf(input);
  const fleet = await readFleet(directory);
  const { readings } = await readReports(directory, fleet, { sites: selectSites(fleet, input, names) });
  const pendingOf = pendingKeysOf(fleet);
  const states = readings.map((reading) => {
    const [{ site }, report] = [reading, reading.kind === 'read' ? reading.report : null];
    return {
      site,
      pending: pendingOf(site, report),
      isDone: site.keys?.rotation && hasConfirmed(fleet, site, report),
    };
  });
  const current = states.filter(({ pending }) => pending.every(({ severity }) => severity === 'info'));
  const staying = fleet.sites.filter((site) => site.keys?.move !== 'moved').length;
  return [
    ...states.flatMap(({ site, pending, isDone }) => [
      ...(names.length > 0 ? describePins(site) : []),
      ...pending.map(({ text }) => `${site.name}: ${text}`),
      ...(isDone ? describeObsolete(site) : []),
    ]),
    `${current.length} of ${states.length} sites have confirmed all keys and people.`,
    ...(fleet.nextBucket
      ? [`Keep ${fleet.bucket.address}: ${staying} of ${fleet.sites.length} sites still get orders there.`]
      : []),
    ...(states.some(({ isDone }) => isDone)
      ? ['To finish the confirmed rotations: trivet fleet keys sync']
      : []),
  ];
}

function optionsOf(input: Input, names: Words = []): ChangeOptions {
  return {
    directory: fleetDirectoryOf(input),
    force: input.flag('force'),
    discard: input.flag('discard'),
    warn,
    select: (fleet) => selectSites(fleet, input, names),
  };
}

function selectSites(fleet: Fleet, input: Input, names: Words): SiteEntry[] {
  const labels = readLabels(input);
  const named = names.length > 0 ? [...new Set(names)].map((name) => findSite(fleet, name)) : fleet.sites;
  const sites = named.filter((site) => hasLabels(site.labels, labels));
  if (sites.length === 0 && named.length > 0) refuse('No site has these labels: check --label.');
  return sites;
}

export async function readCredentials(input: Input, out = `rotation-${Date.now()}`): Promise<NewCredentials> {
  const table = await readOption(input, 'credentials');
  const rows = table === null ? null : readSites(table, input.text('credentials') ?? '', false).sites;
  return {
    given: rows && new Map(rows.map(({ name, credential }) => [name, credential])),
    out: input.text('out') ?? out,
  };
}

function refuse(message: string): never {
  throw new BuildError('usage', message);
}
