/** Finds out as whom this computer signs, and makes a person's key. All functions throw `BuildError`. */
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { idOf, type ReaderKey } from '../../../../runtime/components/fleet/format/keys.ts';
import { owner, type Signer } from '../../../../runtime/components/fleet/format/roles.ts';
import { type Person, personSchema, type Trust } from '../../../../runtime/components/fleet/format/trust.ts';
import { publicKeyOf } from '../../../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../../../base/build-error.ts';
import { keepOutOfGit } from '../../../builder/secrets/keep-out-of-git.ts';
import { readText } from '../../../builder/secrets/private-files.ts';
import { keyFiles, readerOf, readKey, readKeys, replaceKey } from './key-files.ts';

export interface OwnKey {
  readonly person: Signer;
  readonly signer: KeyObject;
  /** Opens orders and answers, which `reports.key` cannot. */
  readonly reader: ReaderKey;
}

/** The fleet key wins over a personal one. */
export function readOwnKey(directory: string, { fleetKey, list }: Trust): OwnKey {
  const keys = readKeys(directory);
  const byPublicKey = new Map(keys.map((key) => [publicKeyOf(key), key]));
  for (const person of [{ ...owner, signingKey: fleetKey }, ...(list?.people ?? [])]) {
    const signer = byPublicKey.get(person.signingKey);
    if (signer) return { person, signer, reader: { ...readerOf(signer), others: keys.map(readerOf) } };
  }
  throw new BuildError('keys', explainMissingKey(directory));
}

function explainMissingKey(directory: string): string {
  const [personal, shared] = [
    path.join(directory, keyFiles.personalKey),
    path.join(directory, keyFiles.fleetKey),
  ];
  if (existsSync(personal))
    return `${personal} is not among the people in fleet.json. Get the current fleet.json, or ask the owner to run: trivet fleet people add`;
  return existsSync(shared)
    ? `${shared} is not the key that fleet.json names, so no site would accept it.`
    : `This command needs ${shared}, or a key of your own: trivet fleet keygen`;
}

/** Makes `personal.key` unless it exists. Returns its public halves and a checksum, as one word. */
export function makePersonalKey(directory: string): string {
  const file = path.join(directory, keyFiles.personalKey);
  if (!existsSync(file)) {
    replaceKey(directory, keyFiles.personalKey, generateKeyPairSync('ed25519').privateKey);
    if (!readText(path.join(directory, '.gitignore'))?.includes('*.key')) keepOutOfGit(file);
  }
  const key = readKey(file);
  return formatPublicKey({ signingKey: publicKeyOf(key), readerKey: readerOf(key).publicKey });
}

type PublicKey = Pick<Person, 'signingKey' | 'readerKey'>;

/** The checksum matters, because a site could encrypt no report for a mistyped key. */
export function parsePublicKey(word: string): PublicKey {
  const [, signingKey, readerKey] = word.split('.');
  const { data } = personSchema
    .pick({ signingKey: true, readerKey: true })
    .safeParse({ signingKey, readerKey });
  if (data && formatPublicKey(data) === word) return data;
  throw new BuildError(
    'usage',
    '--key must be the whole word that trivet fleet keygen prints. It begins with "p1.".',
  );
}

function formatPublicKey({ signingKey, readerKey }: PublicKey): string {
  return `p1.${signingKey}.${readerKey}.${idOf(signingKey + readerKey)}`;
}
