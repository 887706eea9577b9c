/**
 * Asks Git whether a checkout includes what was published. This lets a CI job publish without committing
 * `fleet.json`. Without Git, or outside a repository, every answer is no.
 */

import { execFile } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import { isManifestFile } from '../../../../runtime/components/manifests/read/parse/list-manifests.ts';
import { fleetFiles } from '../fleet-directory.ts';

export class GitHistory {
  readonly #directory: string;
  readonly #answers = new Map<string, Promise<string | null>>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Returns the current commit, unless something would be published that it lacks. */
  async cleanCommit(): Promise<string | undefined> {
    const committed = await this.#git('show', `HEAD:./${fleetFiles.list}`);
    if (committed === null) return undefined;
    // Charts and bases can be anywhere in the repository.
    const changed = await this.#git('diff', '--name-only', 'HEAD', '--', ':/', `:!${fleetFiles.list}`);
    // This lists ignored files too, as which teams keep unencrypted Secrets.
    const others = await this.#git('ls-files', '--others', '-z');
    const hasOthers = others
      ?.split('\0')
      .some((name) => name.includes('/') && isManifestFile(name.toLowerCase()));
    const own = await readFile(path.join(this.#directory, fleetFiles.list), 'utf8');
    const isClean =
      changed === '' && hasOthers === false && isDeepStrictEqual(inputsIn(own), inputsIn(committed));
    return isClean ? (await this.#git('rev-parse', 'HEAD'))?.trim() : undefined;
  }

  async isTracked(): Promise<boolean> {
    return !!(await this.#git('ls-files', '--', fleetFiles.list));
  }

  /** A revision also counts if `fleet.json` has lost it again, by a revert or in a merge. */
  async includes({ revision, commit }: { readonly revision: number; readonly commit?: string | undefined }) {
    if (commit && (await this.#git('merge-base', '--is-ancestor', commit, 'HEAD')) !== null) return true;
    return !!(await this.#git(
      'log',
      '-1',
      '--format=%H',
      '--full-history',
      `-S"revision": ${revision}`,
      '--',
      fleetFiles.list,
    ));
  }

  /** The submodules in the sites' folders that a clone has left empty. */
  async emptySubmodules(): Promise<readonly string[]> {
    const entries = (await this.#git('ls-files', '--stage', '-z', 'all', 'labels', 'sites')) ?? '';
    return entries
      .split('\0')
      .flatMap((entry) => /^160000 [^\t]+\t(.+)$/s.exec(entry)?.[1] ?? [])
      .map((name) => path.join(this.#directory, name))
      .filter((folder) => !existsSync(folder) || readdirSync(folder).length === 0);
  }

  /** Resolves with null if Git fails. */
  #git(...words: string[]): Promise<string | null> {
    const answer =
      this.#answers.get(words.join()) ??
      promisify(execFile)('git', words, { cwd: this.#directory, maxBuffer: 2 ** 27 }).then(
        ({ stdout }) => stdout,
        () => null,
      );
    this.#answers.set(words.join(), answer);
    return answer;
  }
}

function inputsIn(list: string): unknown {
  try {
    const fleet = JSON.parse(list);
    return { ...fleet, sites: fleet.sites.map((site: object) => ({ ...site, published: null })) };
  } catch {
    return null;
  }
}
