/**
 * `trivet recovery-key FILE`, on the operator's computer, prints the key that opens a machine's encrypted
 * data partition. `trivet recovery-key --make`, on the machine, creates that key and encrypts it for the
 * operators.
 */
import { readFileSync, statSync } from 'node:fs';
import os from 'node:os';
import { operatorDirectory } from '../cluster/operator/key-directories.ts';
import { operatorFingerprint, readOperatorKey } from '../cluster/operator/operator-key.ts';
import { makeRecoveryKey } from '../machine/recovery/make-key.ts';
import { openSealedKey } from '../machine/recovery/sealed-key.ts';
import { readDevice } from '../machine/updates/device.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

const fileLimitBytes = 64 * 1024;

export async function recoveryKeyCommand(input: Input): Promise<void> {
  const [file] = input.args;
  const [make, keys] = [input.flag('make'), input.text('keys')];
  if (make !== (file === undefined) || (make && keys !== undefined))
    throw usageError(
      'Usage: trivet recovery-key FILE. The file is recovery/NAME.json on a machine’s boot partition.',
    );
  if (file === undefined) return await makeOne();
  const key = readOperatorKey(keys ?? operatorDirectory());
  const opened = openSealedKey(readSmall(file), key.privateKey);
  switch (opened.kind) {
    case 'opened':
      process.stderr.write(`trivet: the key of ${opened.origin.machine}, volume ${opened.origin.volume}\n`);
      process.stdout.write(`${opened.key}\n`);
      return;
    case 'other':
      throw new CommandError(
        `${file} is for the operator ${opened.operator} (${operatorFingerprint(opened.operatorKey)}), but ${key.file} is another key (${operatorFingerprint(key.publicKey)}). Use --keys with the directory of the right key, or open the recovery file that has your name.`,
      );
    case 'damaged':
      throw new CommandError(`${file} cannot be used: ${opened.reason}.`);
  }
}

async function makeOne(): Promise<void> {
  const names = await makeRecoveryKey(readDevice(), os.hostname());
  const files = names.map((name) => `recovery/${name}.json`).join(', ');
  process.stdout.write(
    `A recovery key for the data partition was created. It is on the boot partition, and only the machine's operators can read it: ${files}\n`,
  );
}

function readSmall(file: string): string {
  try {
    if (statSync(file).size > fileLimitBytes) return '';
    return readFileSync(file, 'utf8');
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new CommandError(
      `${file} cannot be read: ${code === 'ENOENT' ? 'there is no such file' : message}.`,
    );
  }
}
