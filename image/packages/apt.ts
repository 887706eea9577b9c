/**
 * Runs apt in a private directory, which needs no root permissions. The directory has its own sources, its
 * own lists and an empty status, so apt resolves packages for the image and not for this machine. Signatures
 * are checked with the Debian keyring.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { BuildError } from '../build-error.ts';
import type { Cache } from '../cache/cache.ts';
import { replaceFile } from '../cache/replace-file.ts';
import { takeTurn } from '../cache/turn.ts';
import { buildEnvironment, run } from '../process/run.ts';
import { explainFetchFailure } from './fetch-failure.ts';
import { type HostApt, readHostApt } from './host-apt.ts';

export interface Apt {
  readonly directory: string;
  readonly mirrors: HostApt['mirrors'];
  readonly environment: Readonly<Record<string, string>>;
}

/** The Debian release from which images and tools are made. */
export const release = 'trixie';
/** apt uses this suite only for packages that are requested as `NAME/SUITE`, and for what they need. */
export const backports = `${release}-backports`;
/** The default archive areas. `main` contains only free software. */
const freeComponents = ['main'];
/** The public keys with which apt checks the signatures of Debian's package lists. */
export const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** Package lists younger than this are not fetched again, unless sources.list has changed. */
const freshMilliseconds = 60 * 60 * 1000;

const lockWaitMilliseconds = 60_000;
const lockPollMilliseconds = 250;

/** @param components archive areas. The build's tools and most images need only `main`. */
export async function openApt(
  cache: Cache,
  debianArchitecture: string,
  components: readonly string[] = freeComponents,
  withBackports = false,
): Promise<Apt> {
  if (!existsSync(keyring)) {
    throw new BuildError(
      'missing-tool',
      `${keyring} is missing: install the package debian-archive-keyring.`,
    );
  }
  const host = await readHostApt();
  const suites = withBackports ? [backports] : [];
  const directory = path.join(
    cache.directory,
    'apt',
    [debianArchitecture, ...components, ...suites].join('-'),
  );
  for (const name of ['lists/partial', 'archives/partial', 'etc/preferences.d']) {
    await mkdir(path.join(directory, name), { recursive: true });
  }
  await updateFile(path.join(directory, 'status'), '');
  await updateFile(
    path.join(directory, 'sources.list'),
    sources(host.mirrors, components, suites).join('\n'),
  );
  const configuration = path.join(directory, 'apt.conf');
  await updateFile(configuration, aptConfiguration(directory, debianArchitecture, host).join('\n'));
  const proxies = Object.entries(process.env).filter(([name]) => /^(https?|ftp|no|all)_proxy$/i.test(name));
  const environment = buildEnvironment({
    ...Object.fromEntries(proxies.map(([name, value]) => [name, value ?? ''])),
    APT_CONFIG: configuration,
  });
  return { directory, mirrors: host.mirrors, environment };
}

/** Leaves an unchanged file alone, because apt rebuilds its index if the date of such a file changes. */
async function updateFile(file: string, text: string): Promise<void> {
  if ((await readFile(file, 'utf8').catch(() => null)) !== text) await replaceFile(file, text);
}

function sources(
  mirrors: HostApt['mirrors'],
  components: readonly string[],
  moreSuites: readonly string[],
): string[] {
  const line = (mirror: string, suite: string): string =>
    `deb [signed-by=${keyring}] ${mirror} ${suite} ${components.join(' ')}`;
  const main = mirrors.debian!;
  const security = mirrors['debian-security'];
  return [
    line(main, release),
    line(main, `${release}-updates`),
    ...moreSuites.map((suite) => line(main, suite)),
    ...(security ? [line(security, `${release}-security`)] : []),
    '',
  ];
}

function aptConfiguration(directory: string, debianArchitecture: string, host: HostApt): string[] {
  return [
    ...host.acquireOptions,
    `Dir "${directory}";`,
    `Dir::State "${directory}";`,
    'Dir::State::lists "lists";',
    `Dir::State::status "${directory}/status";`,
    `Dir::Cache "${directory}";`,
    `Dir::Etc "${directory}/etc";`,
    `Dir::Etc::sourcelist "${directory}/sources.list";`,
    'Dir::Etc::sourceparts "/dev/null";',
    'Dir::Etc::main "/dev/null";',
    'Dir::Etc::parts "/dev/null";',
    `APT::Architecture "${debianArchitecture}";`,
    `APT::Architectures { "${debianArchitecture}"; };`,
    'APT::Install-Recommends "false";',
    // Without this, apt started by root would fetch as the user _apt, who cannot write here.
    'APT::Sandbox::User "root";',
    'Acquire::Languages "none";',
    '',
  ];
}

/**
 * Fetches the package lists if they are older than an hour, or if sources.list has changed. With `offline`,
 * nothing is fetched, and existing lists are used whatever their age.
 */
export async function updateLists(apt: Apt, offline: boolean): Promise<void> {
  await using _turn = await holdLists(apt);
  const mark = path.join(apt.directory, 'updated');
  const current = await readFile(path.join(apt.directory, 'sources.list'), 'utf8');
  const known = await readFile(mark, 'utf8').catch(() => '');
  if (offline) {
    if (known === '') {
      throw new BuildError(
        'offline',
        'The cache holds no package lists: build once without --offline, or with --lock.',
      );
    }
    return;
  }
  if (known === current && Date.now() - (await stat(mark)).mtimeMs < freshMilliseconds) return;
  await fetchLists(apt);
  await replaceFile(mark, current);
}

/** Keeps other builds from fetching the package lists, until the result is disposed. */
export function holdLists(apt: Apt): Promise<AsyncDisposable> {
  return takeTurn(path.join(apt.directory, '.turn'));
}

/**
 * Fetches the package lists. If the apt of a killed build or of version 0.1.0 is fetching at the same time,
 * apt fails immediately. So this function waits up to a minute for the other apt.
 */
async function fetchLists(apt: Apt): Promise<void> {
  const deadline = Date.now() + lockWaitMilliseconds;
  for (;;) {
    try {
      await run('apt-get', ['update', '-q', '--error-on=any'], { env: apt.environment });
      return;
    } catch (error) {
      const isLocked = error instanceof BuildError && error.message.includes('Could not get lock');
      if (!isLocked) {
        throw new BuildError('packages', explainFetchFailure((error as Error).message, []), { cause: error });
      }
      if (Date.now() > deadline) throw error;
      await setTimeout(lockPollMilliseconds);
    }
  }
}

/**
 * Returns a digest of the Release files. These contain the digests of all package lists, so the result
 * changes whenever a list changes.
 */
export async function listsDigest(apt: Apt): Promise<string> {
  const lists = path.join(apt.directory, 'lists');
  const hash = createHash('sha256');
  for (const name of (await readdir(lists)).filter((name) => name.endsWith('Release')).sort()) {
    hash.update(await readFile(path.join(lists, name)));
  }
  return hash.digest('hex');
}
