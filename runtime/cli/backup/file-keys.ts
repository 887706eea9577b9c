/** Chooses the keys that encrypt and decrypt a backup file. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import { Decrypter, Encrypter } from 'age-encryption';
import { type AgentAddress, isAdminError } from '../../admin/client.ts';
import type { AdminResult } from '../../admin/methods.ts';
import { orNull } from '../../base/or-null.ts';
import { hasPreviousBackups } from '../../base/previous-version.ts';
import type { AgeKeys, ReadingKeys } from '../../cluster/backup/age.ts';
import { type BackupHeader, openOperatorKeys } from '../../cluster/backup/backup-file.ts';
import type { FileRecipients } from '../../cluster/backup/methods.ts';
import { sealForOperator } from '../../cluster/backup/operator-copies.ts';
import { siteKeyOf } from '../../cluster/keys/backup-keys.ts';
import { operatorKeyFile, personalDirectory } from '../../cluster/operator/key-directories.ts';
import { provideOperatorKey, readOperatorKey } from '../../cluster/operator/operator-key.ts';
import { deriveSecretKeys } from '../../peers/secret.ts';
import { keysOfSite, readCandidates } from '../clusters/candidates.ts';
import { localClusterBehind, remoteOf } from '../commands/reach-node.ts';
import type { Input } from '../words/command.ts';
import { CommandError, usageError } from '../words/command-error.ts';
import { withAgent } from './connection.ts';
import { readOption, readSecret } from './open-repository.ts';
import { findOperatorKeys } from './operator-keys.ts';

interface Encryption {
  readonly header: BackupHeader;
  readonly encryptFor: AgeKeys | null;
  /** For the report. */
  readonly opensWith: string;
}

/** Returns null without the options that replace the operators' keys. */
export function recipientsOf(input: Input): AgeKeys | null {
  const passphrase = readSecret(input, 'passphraseFile');
  const keys = input.texts('encryptTo').map((text) => text.toLowerCase());
  if (!keys.every((key) => succeeds(() => new Encrypter().addRecipient(key))))
    throw usageError(
      '--encrypt-to must be a public key of age-keygen (age1…, 62 characters): check it for typing errors.',
    );
  return passphrase !== '' || keys.length > 0 ? { keys, passphrase } : null;
}

/** @param chosen the result of `recipientsOf` */
export function chooseEncryption(
  answer: AdminResult<'backup.open'>,
  chosen: AgeKeys | null,
  input: Input,
): Encryption {
  const { header } = answer;
  if (input.flag('unencrypted'))
    return { header, encryptFor: null, opensWith: 'no key: everybody can read it' };
  if (chosen !== null)
    return {
      header,
      encryptFor: chosen,
      opensWith: chosen.passphrase ? 'the passphrase' : 'a key of --encrypt-to',
    };
  const local = localClusterBehind(input);
  if (local && existsSync(path.join(local.keys, operatorKeyFile))) return forLocalCluster(header, local.keys);
  const { operators, siteKey } = hasPreviousBackups(answer)
    ? ownKeyOf(input, header.clusterName)
    : answer.recipients;
  if (operators.length === 0 && siteKey === null)
    throw new CommandError(
      'The node names no key for the file: add --encrypt-to age1… or --passphrase-file FILE.',
    );
  const site = siteKey === null ? undefined : { name: header.clusterName, key: siteKey };
  const holders = [
    ...operators.map(({ name }) => `the key of ${name}`),
    ...(site ? ['the cluster’s enrolment secret'] : []),
  ];
  const encryptFor = { keys: [], passphrase: '', operators: operators.map(({ key }) => key), site };
  return { header, encryptFor, opensWith: holders.join(', or ') };
}

/** The key of a local cluster's operator ends with the cluster, so the user's own key takes its place. */
function forLocalCluster(header: BackupHeader, keys: string): Encryption {
  const [own, local] = [provideOperatorKey(personalDirectory()), readOperatorKey(keys)];
  const opened = openOperatorKeys(header, [local.privateKey]);
  const operatorKeys = opened && {
    apiKeys: opened.apiKeys,
    copies: [...header.operatorKeys!.copies, sealForOperator(opened.password, own.publicKey)],
  };
  const encryptFor = { keys: [], passphrase: '', operators: [own.publicKey, local.publicKey] };
  return { header: { ...header, operatorKeys }, encryptFor, opensWith: own.file };
}

/** For the backup before an update from the previous version. */
function ownKeyOf(input: Input, clusterName: string): FileRecipients {
  const remote = remoteOf(input);
  const own =
    remote && readOperatorKey(keysOfSite(readCandidates(remote.keys), remote.cluster ?? clusterName));
  return {
    operators: own ? [{ name: `this operator (${own.file})`, key: own.publicKey }] : [],
    siteKey: null,
  };
}

/** Without options, every operator's key on this computer is tried. */
export function identitiesOf(input: Input, agent: () => AgentAddress): ReadingKeys {
  const passphrase = readSecret(input, 'passphraseFile');
  const text = readOption(input, 'identity');
  const keys = text
    .toUpperCase()
    .split(/\s+/)
    .filter((word) => succeeds(() => new Decrypter().addIdentity(word)));
  const isOperatorKey = text.includes('PRIVATE KEY-----');
  if (text !== '' && keys.length === 0 && !isOperatorKey)
    throw usageError(
      '--identity must name an operator.key, or a file of age-keygen (AGE-SECRET-KEY-1…). For other keys, use "age --decrypt" first.',
    );
  const findSiteKey = async (from: string): Promise<string | null> => {
    if (passphrase !== '') return siteKeyOf(deriveSecretKeys(from, passphrase));
    return await withAgent(agent(), (client) => client.request('restore.siteKey', { from })).then(
      ({ siteKey }) => siteKey,
      // The message about the file says what is needed, also if no agent answers.
      (error: unknown) => (isAdminError(error) ? null : Promise.reject(error)),
    );
  };
  return { keys, passphrase, operators: isOperatorKey ? [text] : findOperatorKeys(input), findSiteKey };
}

/** The library's errors are dropped, because they quote the key. */
function succeeds(addKey: () => void): boolean {
  return orNull(addKey) !== null;
}
