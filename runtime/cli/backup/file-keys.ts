/** Reads the options that encrypt and decrypt a backup file. Each function returns null without them. */

import type { AgeKeys } from '../../cluster/backup/age/header.ts';
import { parseAgeKey } from '../../cluster/backup/age/parse-key.ts';
import type { Input } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { readOption } from './open-repository.ts';

export function recipientsOf(input: Input): AgeKeys | null {
  const passphrase = readOption(input, 'passphraseFile');
  const keys = input.texts('encryptTo').map((text) => {
    const key = parseAgeKey(text, 'age');
    if (key !== null) return key;
    throw usageError(
      '--encrypt-to must be a public key of age-keygen (age1…, 62 characters): check it for typing errors.',
    );
  });
  return passphrase !== '' || keys.length > 0 ? { keys, passphrase } : null;
}

export function identitiesOf(input: Input): AgeKeys | null {
  const passphrase = readOption(input, 'passphraseFile');
  const text = readOption(input, 'identity');
  const keys = text.split(/\s+/).flatMap((word) => parseAgeKey(word, 'age-secret-key-') ?? []);
  if (text !== '' && keys.length === 0)
    throw usageError(
      '--identity must name a file of age-keygen (AGE-SECRET-KEY-1…). For other keys, use "age --decrypt" first.',
    );
  return passphrase !== '' || keys.length > 0 ? { keys, passphrase } : null;
}
