/** Provides the programs of a local node: containerd and other tools from Debian, and Trivet's C programs. */

import { globSync, lstatSync } from 'node:fs';
import path from 'node:path';
import { addonNeeds } from '../../../runtime/components/needs.ts';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import { version } from '../../base/checkout.ts';
import { extractAddonImages } from '../../builder/containers/addon-images.ts';
import { addonPrograms } from '../../builder/containers/addon-programs.ts';
import { buildNative, type NativePrograms } from '../../builder/native/build.ts';
import { extractDeb } from '../../builder/packages/archives/deb.ts';
import { packageFile } from '../../builder/packages/fetch.ts';
import { openLists, providePackages as provideFor } from '../../builder/packages/provide-packages.ts';
import { placePublicAuthorities } from '../../builder/root/certificates.ts';
import { addLibraries } from '../../builder/root/libraries.ts';
import { placeNativePrograms } from '../../builder/root/native-programs.ts';
import { placeCopy, placeTree } from '../../builder/root/place.ts';
import { hostArchitecture } from '../../builder/tools/tools.ts';

export interface NodePrograms extends NativePrograms {
  /** A directory in the cache with Debian's programs and their libraries, and the public authorities. */
  readonly debian: string;
}

const library = (name: string): string => `usr/lib/${hostArchitecture.multiarch}/${name}`;

/** The files that a node needs, by their packages. */
const filesOf: Readonly<Record<string, readonly string[]>> = {
  containerd: ['usr/bin/containerd', 'usr/bin/containerd-shim-runc-v2'],
  crun: ['usr/bin/crun'],
  'busybox-static': ['usr/bin/busybox'],
  iproute2: ['usr/bin/ip'],
  nftables: ['usr/sbin/nft'],
  'wireguard-tools': ['usr/bin/wg'],
  ...Object.fromEntries(
    addonNeeds.flatMap(({ localCommand, programs = {} }) => (localCommand ? Object.entries(programs) : [])),
  ),
  // Its files become one bundle.
  'ca-certificates': [],
  tzdata: ['usr/share/zoneinfo/[A-Z]*/**', 'usr/share/zoneinfo/UTC'],
  // For machines whose kernel has no WireGuard
  'wireguard-go': ['usr/bin/wireguard-go'],
  slirp4netns: ['usr/bin/slirp4netns'],
  'util-linux': ['usr/bin/setpriv'],
  // For the CNI plugins of service meshes
  iptables: ['usr/sbin/xtables-nft-multi', 'usr/sbin/*tables-nft*', library('xtables/*')],
  // The rest is for Node.
  'libstdc++6': [library('libstdc++.so.6')],
  libatomic1: [library('libatomic.so.1')],
  libc6: [
    path.join('usr', hostArchitecture.loader),
    ...['libdl.so.2', 'libpthread.so.0', 'librt.so.1'].map(library),
  ],
};

/** Needs a Debian mirror only once for each version of Trivet, so that later starts need no network. */
export async function provideNodePrograms(cache: Cache): Promise<NodePrograms> {
  const [native, debian] = await Promise.all([
    buildNative({ cache, architecture: hostArchitecture }),
    cached(cache, 'node-programs', cacheKey({ version, filesOf }), (output) => unpack(cache, output)),
  ]);
  return { ...native, debian };
}

/** Returns a directory with the unpacked images of the addons. It is made once for each version, too. */
export function provideAddonImages(cache: Cache): Promise<string> {
  return cached(cache, 'addon-images', cacheKey({ version, addonPrograms }), async (output) =>
    extractAddonImages(
      { cache, architecture: hostArchitecture },
      await openLists(cache, hostArchitecture),
      output,
    ),
  );
}

/** Puts the programs into `root`, at the same places as in the image of a device. */
export async function placeNodePrograms(
  root: string,
  { debian, native, pause }: NodePrograms,
): Promise<void> {
  await linkTree(root, debian);
  await placeNativePrograms(root, native);
  await placeCopy(root, 'usr/lib/trivet/pause', pause);
}

/** Links or copies a result of the cache, because the cache may delete it while a cluster runs. */
export function linkTree(target: string, source: string): Promise<void> {
  return placeTree(target, source, { shared: true });
}

/** Fetches these packages for this machine's architecture, with their dependencies. */
export function providePackages(cache: Cache, names: readonly string[], components?: readonly string[]) {
  return provideFor(cache, hostArchitecture, names, components);
}

async function unpack(cache: Cache, output: string): Promise<void> {
  await using work = await temporaryDirectory(cache, 'building');
  for (const item of await providePackages(cache, Object.keys(filesOf)))
    await extractDeb(packageFile(cache, item), work.directory);
  const files = Object.values(filesOf)
    .flat()
    .flatMap((name) => (name.includes('*') ? globSync(name, { cwd: work.directory }) : [name]))
    .filter((name) => !lstatSync(path.join(work.directory, name)).isDirectory());
  for (const name of files) await placeCopy(output, name, path.join(work.directory, name));
  await placePublicAuthorities(output, work.directory);
  await addLibraries(output, files, [work.directory], hostArchitecture);
}
