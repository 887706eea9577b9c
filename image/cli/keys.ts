/** `trivet keys`: makes, shows and replaces the keys with which an operator signs images and updates. */

import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Input } from '../../runtime/cli/words/command.ts';
import { operatorKeyFile } from '../../runtime/cluster/operator/key-directories.ts';
import {
  type OperatorKey,
  operatorFingerprint,
  readOperatorKey,
} from '../../runtime/cluster/operator/operator-key.ts';
import { keyFingerprintOf } from '../../runtime/machine/updates/encryption.ts';
import { toPem } from '../../runtime/machine/updates/source/signed-document.ts';
import { BuildError } from '../base/build-error.ts';
import { developmentKeys, developmentSource } from '../builder/signing/development-keys.ts';
import { enrolmentNames } from '../builder/signing/enrolment.ts';
import { findProjectKeys, projectKeysDirectory } from '../builder/signing/find-keys.ts';
import { fingerprintOf, type ImageKeys } from '../builder/signing/image-keys.ts';
import {
  completeKeyDirectory,
  createKeyDirectory,
  readKeyDirectory,
} from '../builder/signing/key-directory.ts';
import { type Replacement, replaceKey } from '../builder/signing/replace-key.ts';
import {
  newestRoot,
  type RootDocuments,
  readRoots,
  type SourceKeyName,
  sourceKeyNames,
} from '../builder/signing/root-documents.ts';

export async function keysCommand(input: Input): Promise<void> {
  const [action = '', key] = input.args;
  const [development, json] = [input.flag('development'), input.flag('json')];
  const findDirectory = async () => input.text('dir') ?? (await findProjectKeys('--dir'));
  if (key !== undefined && action !== 'replace')
    throw new BuildError('usage', `trivet keys ${action} takes no "${key}".`);
  switch (action) {
    case 'create': {
      const directory = input.text('dir') ?? projectKeysDirectory;
      const keys = await createKeyDirectory(directory, new Date());
      const shown = { keys, operator: readOperatorKey(directory), roots: await readRoots(directory) };
      process.stdout.write(json ? formatJson(shown) : formatCreated(directory, shown));
      return;
    }
    case 'complete': {
      const directory = await findDirectory();
      const made = await completeKeyDirectory(directory);
      const text =
        made.length === 0
          ? `${directory} lacks nothing.`
          : `New in ${directory}: ${made.join(', ')}. Add these files to every copy of the keys.`;
      process.stdout.write(`${json ? JSON.stringify({ made }, null, 2) : text}\n`);
      return;
    }
    case 'show': {
      const directory = development ? '' : await findDirectory();
      const shown = development ? await developmentOnes() : await keysOf(directory);
      const title = development ? 'The development keys, which everybody has' : `The keys of ${directory}`;
      process.stdout.write(json ? formatJson(shown) : `${title}:\n\n${formatFingerprints(shown)}`);
      return;
    }
    case 'replace': {
      const name = sourceKeyNames.find((one) => one === key);
      if (name === undefined) {
        const problem = key === undefined ? 'no key is named' : `"${key}" cannot be replaced`;
        throw new BuildError('usage', `trivet keys replace: ${problem}; use index, image or root.`);
      }
      const directory = await findDirectory();
      const replacement = await replaceKey(directory, name);
      process.stdout.write(
        json
          ? `${JSON.stringify({ key: name, ...replacement }, null, 2)}\n`
          : formatReplaced(directory, name, replacement),
      );
      return;
    }
    default:
      throw new BuildError(
        'usage',
        `trivet keys ${action}: there is no such action; use create, complete, show or replace.`,
      );
  }
}

interface ShownKeys {
  readonly keys: ImageKeys;
  /** Null if the directory lacks it. */
  readonly operator: OperatorKey | null;
  /** Null if the directory lacks them. */
  readonly roots: RootDocuments | null;
}

async function developmentOnes(): Promise<ShownKeys> {
  return { keys: await developmentKeys(), operator: null, roots: developmentSource().roots };
}

async function keysOf(directory: string): Promise<ShownKeys> {
  const keys = await readKeyDirectory(directory, new Date());
  const hasOperator = existsSync(path.join(directory, operatorKeyFile));
  const operator = hasOperator ? readOperatorKey(directory) : null;
  return { keys, operator, roots: await readRoots(directory) };
}

const effects: Readonly<Record<SourceKeyName, string>> = {
  index: 'Machines will accept only indexes with the signature of the new key.',
  image:
    'Machines will accept only updates with the signature of the new key. So the versions that are published now will be removed. Build an image with a higher version, and publish it too.',
  root: 'You will need the new root key whenever you replace a key. Keep a copy of it offline.',
};

function formatReplaced(directory: string, name: SourceKeyName, replacement: Replacement): string {
  const { number, oldKeyFile } = replacement;
  return [
    `${path.join(directory, `${name}.key`)} is new.${oldKeyFile === null ? '' : ` The old key is in ${oldKeyFile}.`}`,
    effects[name],
    `Machines learn this from root document ${number}. To publish it: trivet publish DIRECTORY --keys ${directory}`,
    '',
  ].join('\n');
}

function formatCreated(directory: string, shown: ShownKeys): string {
  return [
    `Keys were made in ${directory}:`,
    '',
    '  PK.key, PK.crt      platform key: its owner controls the Secure Boot keys of a machine',
    '  KEK.key, KEK.crt    key exchange key: signs changes to db, the list of keys that machines trust',
    '  db.key, db.crt      signs boot loader and kernel images: a machine starts only programs with such a signature',
    '  image.key           signs SHA256SUMS and updates (Ed25519)',
    '  image.pub           the public key for image.key: every image contains it, and anybody may have it',
    '  index.key           signs the list of updates that trivet publish writes',
    '  root.key            signs root/1.json, which names the keys for updates; only needed to replace a key',
    '  update.key          encrypts updates; machines have it too',
    '  secret              the enrolment secret, for recipes without cluster.secret',
    '  operator.key        lets you control machines over the network (trivet status --server, trivet kubeconfig);',
    '                      images contain its public key, operator.pub',
    '',
    'Back up the whole directory where only you can read it. Without image.key and db.key, your machines can no longer be',
    'updated. Anybody who has these two can make updates that your machines accept. Keep all these files secret.',
    'To sign with these keys: trivet build RECIPE --keys DIR, or "keys:" in the recipe.',
    '',
    formatFingerprints(shown),
  ].join('\n');
}

function formatFingerprints(shown: ShownKeys): string {
  const { operator } = shown;
  const lines = entriesOf(shown).map(
    ({ name, fingerprint, validTo }) =>
      `  ${name.padEnd(6)} ${fingerprint}${validTo === null ? '' : `  until ${validTo}`}`,
  );
  const own =
    operator === null
      ? ''
      : `\nThe operator's key, ${operatorFingerprint(operator.publicKey)}, in the form for "operators" in a recipe:\n  ${operator.publicKey}\n`;
  const { updateKey } = shown.keys;
  const line = updateKey
    ? `\nThis line makes a recipe demand these keys:\n  keyFingerprint: ${keyFingerprintOf(updateKey)}\n`
    : '';
  return `SHA-256 fingerprints\n${lines.join('\n')}\n${line}${own}`;
}

function formatJson(all: ShownKeys): string {
  const { keys, operator } = all;
  const shown = {
    kind: keys.kind,
    keys: entriesOf(all),
    keyFingerprint: keys.updateKey ? keyFingerprintOf(keys.updateKey) : null,
    publicKey: keys.publicKeyPem,
    operator: operator?.publicKey ?? null,
  };
  return `${JSON.stringify(shown, null, 2)}\n`;
}

interface KeyEntry {
  readonly name: string;
  readonly fingerprint: string;
  readonly validTo: string | null;
}

function entriesOf({ keys, roots }: ShownKeys): readonly KeyEntry[] {
  const certificates = enrolmentNames.map((name) => {
    const { certificate } = keys.secureBoot[name];
    return { name, fingerprint: fingerprintOf(certificate), validTo: certificate.validTo };
  });
  const others: [name: string, publicKeyPem: string][] = [['image', keys.publicKeyPem]];
  if (roots !== null) {
    const { index, root } = newestRoot(roots).content;
    for (const key of index.keys) others.push(['index', toPem(key)]);
    for (const key of root.keys) others.push(['root', toPem(key)]);
  }
  return [
    ...certificates,
    ...others.map(([name, key]) => ({ name, fingerprint: fingerprintOf(key), validTo: null })),
  ];
}
