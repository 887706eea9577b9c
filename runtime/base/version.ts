/**
 * The program's version and commit. They are compiled into the executable. In a checkout, the version comes
 * from package.json and the commit from git.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';

interface Build {
  readonly version: string;
  readonly systemVersion: string;
  /** The short hash, with a `+` if the files differ from the commit. It is `unknown` without git. */
  readonly commit: string;
  readonly linkage: 'static' | 'dynamic';
}

/** The `Build` as JSON. */
declare const TRIVET_BUILD: string | undefined;

/** Null in a checkout, where Node runs the sources. */
const build: Build | null = typeof TRIVET_BUILD === 'undefined' ? null : JSON.parse(TRIVET_BUILD);

export const isPackaged: boolean = build !== null;

/** The version of Trivet. It is for people: code compares `protocol.ts`. */
export const version: string = build?.version ?? versionOfCheckout();

/** The `version` of the recipe that the executable was built for. Without a recipe, that of Trivet. */
export const systemVersion: string = build?.systemVersion ?? version;

/** How this program is linked. A checkout runs with the machine's own Node, which is dynamically linked. */
export const linkage: Build['linkage'] = build?.linkage ?? 'dynamic';

function versionOfCheckout(): string {
  const manifest = createRequire(import.meta.url)('../../package.json') as { version: string };
  return manifest.version;
}

let knownCommit = build?.commit;

/** The commit that the executable was built from, or that was checked out at the first call. */
export function commit(): string {
  knownCommit ??= commitOf(path.resolve(import.meta.dirname, '../..'));
  return knownCommit;
}

/**
 * The commit of the sources in this directory, which can be a checkout, an archive from git, or an installed
 * npm package. An npm package contains its commit only if it was made from a git archive. For other packages,
 * the result is a digest of the sources, which tells whether two packages are the same.
 */
export function commitOf(directory: string): string {
  const archived = archivedCommit(directory);
  if (archived !== null) return archived;
  // In an installed npm package, git would return the commit of the project that uses the package.
  const isInstalled = directory.split(path.sep).includes('node_modules');
  return isInstalled ? `files-${digestOfSources(directory)}` : checkedOutCommit(directory);
}

/**
 * Returns the commit of sources that were exported with `git archive`. Git writes the commit into
 * `commit.txt`, as configured by .gitattributes in the same directory.
 */
function archivedCommit(directory: string): string | null {
  const file = path.join(directory, 'image/launch/commit.txt');
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  return /^[0-9a-f]{12}\+?/.exec(text)?.[0] ?? null;
}

function digestOfSources(directory: string): string {
  const hash = createHash('sha256');
  for (const folder of ['image', 'runtime']) {
    const names = readdirSync(path.join(directory, folder), { recursive: true, encoding: 'utf8' });
    for (const name of names.filter((name) => /\.(tsx?|css|html|svg)$/.test(name)).sort())
      hash.update(`${name}\0`).update(readFileSync(path.join(directory, folder, name)));
  }
  return hash.digest('hex').slice(0, 12);
}

function checkedOutCommit(directory: string): string {
  const git = (...words: string[]): string =>
    execFileSync('git', ['-C', directory, ...words], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    }).trim();
  try {
    const hash = git('rev-parse', '--short=12', 'HEAD');
    return git('status', '--porcelain', '--untracked-files=no') === '' ? hash : `${hash}+`;
  } catch {
    // There is no git, or the files were copied without their history.
    return 'unknown';
  }
}
