/**
 * Lets the owner's keys take over an update source that began with the development keys. The second root
 * document gets the signatures of both root keys. So it follows the development keys' first document for
 * machines with those keys, and the owner's first document for all others.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { rootPath } from '../../../runtime/machine/updates/source/root-document.ts';
import { BuildError } from '../../base/build-error.ts';
import { developmentSource, endorseAsDevelopment } from '../../builder/signing/development-keys.ts';
import { repeatRoot } from '../../builder/signing/replace-key.ts';
import { readSourceKeys, type SourceKeys } from '../../builder/signing/source-keys.ts';
import { signedTextOf } from './source-directory.ts';

export interface TakeOverOptions {
  readonly source: string;
  readonly keysDirectory: string;
  /** Whether the user has asked for the keys of the source to change. */
  readonly isAsked: boolean;
  /** Prints a sentence for the user. */
  readonly say: (text: string) => void;
}

/**
 * Reads the owner's keys, with the root documents as this source publishes them.
 * @throws `BuildError`
 */
export async function readKeysFor({
  source,
  keysDirectory,
  isAsked,
  say,
}: TakeOverOptions): Promise<SourceKeys> {
  const [first] = developmentSource().roots;
  const keys = await readSourceKeys(keysDirectory);
  if (signedTextOf(path.join(source, rootPath(1))) !== first.document.signed) {
    if (!isAsked) return keys;
    throw new BuildError(
      'usage',
      `--from-development: ${source} is no update source with the development keys. Leave the option out, or name the right folder.`,
    );
  }
  if (!isAsked && !existsSync(path.join(source, rootPath(2))))
    throw new BuildError(
      'publish',
      `${source} is signed with the development keys. To move its machines to the keys in ${keysDirectory}, build a version with --plain, and publish it with --from-development.`,
    );
  if (keys.roots.length === 1) {
    await repeatRoot(keysDirectory);
    say(`${path.join(keysDirectory, rootPath(2))} is new: add it to every copy of these keys`);
  }
  const { roots } = await readSourceKeys(keysDirectory);
  const [ownFirst, second, ...later] = roots;
  const endorsed = { ...second!, document: endorseAsDevelopment(second!.document) };
  return { ...keys, roots: [first, endorsed, ...later], unpublishedRoot: ownFirst };
}
