/** Finds the user's age keys where SOPS looks for them, and opens a file's data key with them. */
import { existsSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { BuildError } from '../../../base/build-error.ts';
import { readInput } from '../../../builder/recipe/read-input.ts';

/** One copy of a file's data key, as SOPS stores it. */
export interface AgeEntry {
  readonly recipient: string;
  readonly enc: string;
}

/** Rejects with `BuildError`. */
export type OpenDataKey = (entries: readonly AgeEntry[], file: string) => Promise<Uint8Array>;

/** Reads no key, and loads no library, before the first encrypted file. */
export function ageKeys(environment: NodeJS.ProcessEnv): OpenDataKey {
  let loading: ReturnType<typeof loadKeys> | undefined;
  return async (entries, file) => {
    loading ??= loadKeys(environment);
    const open = await loading;
    for (const { enc } of entries) {
      const key = await open(enc).catch(() => null);
      if (key !== null) return key;
    }
    throw new BuildError(
      'keys',
      `${file} is encrypted for ${entries.map(({ recipient }) => recipient.slice(0, 62)).join(', ')}, and you have no such age key. Put it into ${defaultFile(environment)}, or set SOPS_AGE_KEY_FILE or SOPS_AGE_KEY. Or let a colleague add your key with "sops updatekeys".`,
    );
  };
}

async function loadKeys(environment: NodeJS.ProcessEnv) {
  const { armor, Decrypter } = await import('age-encryption');
  const texts = new Map([['SOPS_AGE_KEY', environment.SOPS_AGE_KEY ?? '']]);
  for (const file of [environment.SOPS_AGE_KEY_FILE, ...[defaultFile(environment)].filter(existsSync)])
    if (file && !existsSync(file))
      throw new BuildError('keys', 'SOPS_AGE_KEY_FILE must name a file that exists.');
    else if (file) texts.set(file, await readInput(file, { what: 'The age key', code: 'keys', from: '.' }));
  const decrypter = new Decrypter();
  for (const [place, text] of texts)
    for (const identity of text.replace(/#.*/g, '').match(/AGE-SECRET-KEY-\S+/g) ?? [])
      try {
        decrypter.addIdentity(identity);
      } catch {
        // The library's message quotes the key.
        throw new BuildError('keys', `${place} has a damaged age key: copy its whole line again.`);
      }
  return async (armored: string): Promise<Uint8Array> => await decrypter.decrypt(armor.decode(armored));
}

function defaultFile({ XDG_CONFIG_HOME, APPDATA, HOME = os.homedir() }: NodeJS.ProcessEnv): string {
  const usual = path.join(HOME, process.platform === 'darwin' ? 'Library/Application Support' : '.config');
  return path.join((process.platform === 'win32' ? APPDATA : XDG_CONFIG_HOME) || usual, 'sops/age/keys.txt');
}
