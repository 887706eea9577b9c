/** Signs a new list of people, and replaces the fleet key. All functions throw `BuildError`. */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import path from 'node:path';
import { sealSecret } from '../../../../runtime/components/fleet/format/envelope.ts';
import { owner } from '../../../../runtime/components/fleet/format/roles.ts';
import {
  maxLists,
  maxPeople,
  type PeopleList,
  type Person,
  reportReadersOf,
  serialOf,
} from '../../../../runtime/components/fleet/format/trust.ts';
import { publicKeyOf, signDocument } from '../../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../../base/build-error.ts';
import { isOutdated, updateAdvice } from '../../reports/outdated-sites.ts';
import { type Fleet, readFleet } from '../fleet-directory.ts';
import type { FleetAccess } from '../order-files.ts';
import {
  type Change,
  type ChangeOptions,
  changeKeys,
  describeSites,
  type Survey,
  vouch,
} from './change-keys.ts';
import { handoverOf, keysOf } from './fleet-trust.ts';
import { keyFiles, readerOf, readKey, readKeys, replaceKey } from './key-files.ts';

/** A report raises the next list's number by at most this much, so that no site can use up the numbers. */
const maxReportedLead = 100;
const newReportsKey =
  'reports.key is new. Its old copies, and all other readers without a name, open no new report.';

/** Also changes the role or the key of a person. */
export function addPerson(person: Person): Change {
  return (access, surveys) => {
    const { fleet, trust, signer } = access;
    const others = (trust.list?.people ?? []).filter(({ name }) => name !== person.name);
    const twin = others.find(({ signingKey }) => signingKey === person.signingKey);
    if (twin) throw new BuildError('usage', `This key belongs to ${twin.name}: each person needs their own.`);
    if (others.length >= maxPeople)
      throw new BuildError('usage', `A fleet can have ${maxPeople} people: remove one first.`);
    const [number, sharedReaders] = [nextList(access, surveys), trust.list?.sharedReaders ?? fleet.readers];
    vouch(surveys);
    signList(fleet, signer, { number, sharedReaders, people: [...others, person] });
    return [
      `${person.name} has the role ${person.role}, at each site from its next poll.`,
      ...(trust.list ? [] : ['From now on, reports are not encrypted for the machines’ operators.']),
      ...describeOutdated(surveys),
    ];
  };
}

export function removePerson(name: string): Change {
  return (access, surveys) => {
    const { directory, fleet, trust, signer } = access;
    const all = trust.list?.people ?? [];
    const people = all.filter((person) => person.name !== name);
    if (people.length === all.length)
      throw new BuildError('usage', `The fleet has no person "${name}". See: trivet fleet people`);
    vouch(surveys);
    signList(fleet, signer, {
      number: nextList(access, surveys),
      sharedReaders: replaceReportsKey(directory),
      people,
    });
    return [
      `${name} is withdrawn, at each site from its next poll. Delete their key for the bucket too.`,
      newReportsKey,
      'Sites keep what they have applied. Compare what is published with your folders: trivet fleet apply --dry-run',
      ...describeOutdated(surveys),
    ];
  };
}

/** Needs only the recovery key, so it also replaces a lost fleet key. */
export async function rotateFleetKey(options: ChangeOptions, recoveryFile: string | undefined) {
  const { directory, force } = options;
  const keys = [...readKeys(directory), ...(recoveryFile === undefined ? [] : [readKey(recoveryFile)])];
  const signer = keys[0] ?? findRootSigner(await readFleet(directory), keys);
  const standIn = { person: owner, signer, reader: { ...readerOf(signer), others: keys.map(readerOf) } };
  return await changeKeys({ ...options, standIn, signs: ['people', 'root'] }, ({ fleet, trust }, surveys) => {
    adoptRoots(fleet, surveys);
    const rootSigner = findRootSigner(fleet, keys);
    const older = describeOutdated(surveys);
    if (older.length > 0 && !force)
      throw new BuildError('keys', `${older[0]}\nNothing was changed. If the key is stolen, add --force.`);
    const [next, recovery] = [
      generateKeyPairSync('ed25519').privateKey,
      generateKeyPairSync('ed25519').privateKey,
    ];
    for (const site of fleet.sites) {
      const handover = handoverOf(fleet, site);
      if (handover !== null) keysOf(site).handover = signDocument(handover, [next]);
    }
    vouch(surveys);
    const named = { fleetKey: publicKeyOf(next), recoveryKey: publicKeyOf(recovery) };
    const root = { type: 'fleet root', generation: (fleet.roots?.length ?? 0) + 1, ...named };
    fleet.roots = [...(fleet.roots ?? []), signDocument(root, [rootSigner])];
    Object.assign(fleet, named);
    replaceKey(directory, keyFiles.fleetKey, next);
    replaceKey(directory, keyFiles.recoveryKey, recovery);
    signList(fleet, next, {
      number: 1,
      sharedReaders: replaceReportsKey(directory),
      people: trust.list?.people ?? [],
    });
    return [
      `fleet.key and recovery.key are new. Move ${path.join(directory, keyFiles.recoveryKey)} off this computer.`,
      newReportsKey,
      ...older,
    ];
  });
}

/** A site that has followed a root never accepts another one of that generation. */
function adoptRoots(fleet: Fleet, surveys: readonly Survey[]): void {
  const own = fleet.roots ?? [];
  for (const { later } of surveys) {
    const roots = [...own, ...(later?.roots ?? [])];
    if (roots.length > (fleet.roots?.length ?? 0)) Object.assign(fleet, { ...later, roots });
  }
}

function findRootSigner({ recoveryKey, fleetKey }: Fleet, keys: readonly KeyObject[]): KeyObject {
  const found = keys.find((key) => publicKeyOf(key) === (recoveryKey ?? fleetKey));
  if (found !== undefined) return found;
  throw new BuildError(
    'keys',
    recoveryKey === undefined
      ? 'This fleet has no recovery key yet, so the command needs its fleet.key.'
      : 'Only the fleet’s latest recovery.key can replace fleet.key: name it with --recovery-key.',
  );
}

function nextList({ trust }: FleetAccess, surveys: readonly Survey[]): number {
  const seen = surveys.map(({ listNumber, report }) => {
    const lead = (report?.keys?.serial ?? 0) - serialOf(trust);
    return Math.max(listNumber, trust.number + Math.min(lead, maxReportedLead));
  });
  const number = seen.reduce((highest, one) => Math.max(highest, one), trust.number) + 1;
  if (number < maxLists) return number;
  throw new BuildError('keys', 'fleet.key has signed its last list: trivet fleet rotate fleet-key --force');
}

function signList(fleet: Fleet, signer: KeyObject, fields: Omit<PeopleList, 'type' | 'ownerReader'>): void {
  const list: PeopleList = { type: 'fleet people', ownerReader: readerOf(signer).publicKey, ...fields };
  fleet.people = signDocument(list, [signer]);
  fleet.readers = reportReadersOf(list);
  try {
    sealSecret('', '', fleet.readers);
  } catch {
    throw new BuildError(
      'keys',
      'No site could encrypt for this key, or for one of the readers in fleet.json: correct it.',
    );
  }
}

/** Nobody knows who has a copy of a shared key. */
function replaceReportsKey(directory: string): string[] {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  replaceKey(directory, keyFiles.reportsKey, privateKey);
  return [publicKeyOf(privateKey)];
}

function describeOutdated(surveys: readonly Survey[]): readonly string[] {
  const sites = surveys.filter(({ report }) => isOutdated(report)).map(({ site }) => site);
  return describeSites(sites, `It may ignore this change. ${updateAdvice}`);
}
