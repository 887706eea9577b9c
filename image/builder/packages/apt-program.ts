/** Finds and runs Debian's own apt, which resolves all other packages. */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type Cache, cached } from '../../base/cache/cache.ts';
import { buildEnvironment, run } from '../../base/process/run.ts';
import { loaderCommand } from '../tools/tools.ts';
import type { PackageList } from './lists.ts';
import type { Package } from './package.ts';
import { parseStanzas } from './stanzas.ts';

/**
 * Returns apt and dpkg, whose tables of architectures apt reads, with their dependencies. Versions need no
 * comparison, because the packages of a release's main suite fit together.
 */
export async function findAptPackages(cache: Cache, list: PackageList): Promise<readonly Package[]> {
  const directory = await cached(cache, 'apt-packages', list.sha256, async (output) => {
    const stanzas = (await list.read()).toString('latin1').split('\n\n');
    const byName = new Map(stanzas.map((stanza) => [/^Package: (\S+)/m.exec(stanza)?.[1], stanza]));
    const names = new Set(['apt', 'dpkg']);
    // The loop also visits the names that it adds. Among alternatives, it takes the first.
    for (const name of names)
      for (const [, line = ''] of (byName.get(name) ?? '').matchAll(/^(?:Pre-)?Depends: (.+)$/gm))
        for (const dependency of line.split(', ')) names.add(dependency.split(/[ :]/)[0]!);
    const packages = parseStanzas([...names].map((name) => byName.get(name) ?? '').join('\n\n'));
    await writeFile(path.join(output, 'packages.json'), JSON.stringify(packages));
  });
  return JSON.parse(await readFile(path.join(directory, 'packages.json'), 'utf8')) as Package[];
}

export interface AptProgram {
  /** The unpacked packages of `findAptPackages`. */
  readonly tree: string;
  /** The directory with the lists. The caller holds its lock. */
  readonly directory: string;
  readonly architecture: string;
}

export async function runApt(
  { tree, directory, architecture }: AptProgram,
  name: 'apt-get' | 'apt-cache',
  words: readonly string[],
): Promise<string> {
  const settings = {
    Dir: directory,
    'Dir::State': directory,
    'Dir::State::status': `${directory}/status`,
    'Dir::Cache': directory,
    'Dir::Cache::srcpkgcache': '',
    'Dir::Log': '/dev/null',
    'Dir::Etc': directory,
    'Dir::Etc::main': '/dev/null',
    'Dir::Etc::parts': '/dev/null',
    'Dir::Etc::sourceparts': '/dev/null',
    'Dir::Etc::preferencesparts': '/dev/null',
    'Dir::Bin::dpkg': '/dev/null',
    'Dir::Bin::methods': directory,
    'Dir::dpkg::cputable': `${tree}/usr/share/dpkg/cputable`,
    'Dir::dpkg::tupletable': `${tree}/usr/share/dpkg/tupletable`,
    'APT::System': 'Debian dpkg interface',
    'APT::Architecture': architecture,
    'APT::Architectures': architecture,
    'APT::Install-Recommends': 'false',
    'APT::Sandbox::User': 'root',
    'Acquire::Languages': 'none',
  };
  // Even in a simulation, apt starts the program for its sources' scheme, which needs the loader too.
  const method = [...loaderCommand('$TREE'), '$TREE/usr/lib/apt/methods/file'].map((word) => `"${word}"`);
  await writeFile(path.join(directory, 'file'), `#!/bin/sh\nexec ${method.join(' ')}\n`, { mode: 0o755 });
  const file = path.join(directory, 'apt.conf');
  await writeFile(
    file,
    Object.entries(settings).map(([key, value]) => `${key} "${value}";\n`),
  );
  const [loader, ...options] = loaderCommand(tree);
  const env = buildEnvironment({ APT_CONFIG: file, TREE: tree, OPENSSL_CONF: '/dev/null' });
  return (await run(loader, [...options, path.join(tree, 'usr/bin', name), ...words], { env, shownAs: name }))
    .stdout;
}
