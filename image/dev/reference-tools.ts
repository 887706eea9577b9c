/**
 * Provides Debian's etcd, etcdctl and kubectl. Tests and benchmarks compare Trivet with these programs, or
 * send requests with them. The builder fetches them from the same Debian release that images use, and caches
 * them. This needs no root, and works on every release of Debian.
 *
 * Also provides containerd and its runtimes, as a root directory with their libraries. etcd, etcdctl and
 * kubectl get a start script that chooses their loader (see `startScript`). Such a script does not work for
 * containerd and its runtimes, because they re-execute their own binary by its path.
 *
 * It makes out/reference-tools/{etcd,etcdctl,kubectl,haproxy,containers/}, and prints their paths. With
 * `--only-kubectl`, it makes out/demo-tools/kubectl.
 */
import { chmod, copyFile, mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../base/build-error.ts';
import { type Cache, cached, cacheKey, openCache } from '../base/cache/cache.ts';
import { temporaryDirectory } from '../base/cache/temporary.ts';
import { checkout } from '../base/checkout.ts';
import { openApt, updateLists } from '../builder/packages/apt.ts';
import { extractDeb } from '../builder/packages/archives/deb.ts';
import { fetchPackages, packageFile } from '../builder/packages/fetch.ts';
import type { Package } from '../builder/packages/package.ts';
import { resolvePackages } from '../builder/packages/resolve.ts';
import { hostArchitecture } from '../builder/tools/tools.ts';
import { type NodePrograms, placeNodePrograms, provideNodePrograms } from '../local/up/node-programs.ts';

const isOnlyKubectl = process.argv.includes('--only-kubectl');
const programs = isOnlyKubectl ? ['kubectl'] : ['etcd', 'etcdctl', 'kubectl'];
const containerDirectory = 'containers';
/** The packages of the programs. */
const programPackages = isOnlyKubectl ? ['kubectl'] : ['etcd-server', 'etcd-client', 'kubectl'];
const loader = path.basename(hostArchitecture.loader);
/** HAProxy reloads by running its first argument again, so that must be this script. */
const haproxyScript = `#!/bin/sh
usr=$(dirname "$(readlink -f "$0")")/${containerDirectory}/usr
exec "$usr${hostArchitecture.loader}" --library-path "$usr/lib/${hostArchitecture.multiarch}" --argv0 "$0" "$usr/sbin/haproxy" "$@"
`;
const results = isOnlyKubectl ? programs : [...programs, 'haproxy', containerDirectory];

/**
 * Makes `directory` a link to the programs in the cache, and fetches them first if the cache lacks them.
 */
async function provideTools(directory: string): Promise<void> {
  const cache = openCache();
  const nodePrograms = isOnlyKubectl ? null : await provideNodePrograms(cache);
  const tree = await cached(
    cache,
    'reference-tools',
    cacheKey([programPackages, haproxyScript, nodePrograms]),
    async (output) => unpack(cache, await choosePackages(cache), nodePrograms, output),
  );
  await mkdir(path.dirname(directory), { recursive: true });
  // Rename the finished link into place, so that another process never sees an incomplete directory.
  const link = `${directory}.${process.pid}`;
  await symlink(tree, link);
  await rename(link, directory);
}

async function choosePackages(cache: Cache): Promise<readonly Package[]> {
  const apt = await openApt(cache, hostArchitecture.debian);
  await updateLists(apt, false);
  const all = await resolvePackages(apt, cache, programPackages);
  const wanted = [...programPackages, 'libc6'];
  const packages = all.filter((item) => wanted.includes(item.name));
  await fetchPackages(cache, packages, { offline: false, apt: async () => apt });
  return packages;
}

/**
 * Unpacks the programs, their loader and their libraries. Writes a script for each program, which starts it
 * with this loader and these libraries.
 */
async function unpack(
  cache: Cache,
  packages: readonly Package[],
  nodePrograms: NodePrograms | null,
  output: string,
): Promise<void> {
  await using work = await temporaryDirectory(cache, 'building');
  for (const item of packages) {
    await extractDeb(packageFile(cache, item), work.directory);
  }
  const libraries = path.join(work.directory, 'usr/lib', hostArchitecture.multiarch);
  const parts = path.join(output, 'parts');
  await mkdir(parts);
  for (const name of ['libc.so.6', 'libresolv.so.2', 'libpthread.so.0', loader]) {
    await copyFile(path.join(libraries, name), path.join(parts, name));
  }
  for (const name of programs) {
    await copyFile(path.join(work.directory, 'usr/bin', name), path.join(parts, name));
    await writeFile(path.join(output, name), startScript(name));
    await chmod(path.join(output, name), 0o755);
  }
  if (nodePrograms === null) return;
  await writeFile(path.join(output, 'haproxy'), haproxyScript, { mode: 0o755 });
  await placeNodePrograms(path.join(output, containerDirectory), nodePrograms);
}

/**
 * Returns a shell script that starts a program with its own loader and libraries. `exec` keeps the process
 * id, so that a signal sent to the script reaches the program.
 */
function startScript(name: string): string {
  return [
    '#!/bin/sh',
    'here=$(dirname "$(readlink -f "$0")")',
    `exec "$here/parts/${loader}" --library-path "$here/parts" --argv0 ${name} "$here/parts/${name}" "$@"`,
    '',
  ].join('\n');
}

const directory = path.join(checkout, isOnlyKubectl ? 'out/demo-tools' : 'out/reference-tools');
try {
  await provideTools(directory);
  for (const name of results) console.log(path.join(directory, name));
} catch (error) {
  await rm(`${directory}.${process.pid}`, { force: true });
  console.error(`reference-tools: ${error instanceof BuildError ? error.message : String(error)}`);
  process.exitCode = 1;
}
