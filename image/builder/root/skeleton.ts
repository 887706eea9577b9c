/**
 * Creates what must exist even if no package of the image has it: directories, the links of a merged /usr,
 * and files that other programs expect.
 */
import { placeDirectory, placeLink, placeText } from './place.ts';

/** Mount points and other directories that must exist even if they are empty, with their modes. */
const directories: Readonly<Record<string, number>> = {
  dev: 0o755,
  efi: 0o755,
  'etc/cni': 0o755,
  'etc/systemd/system': 0o755,
  home: 0o755,
  mnt: 0o755,
  opt: 0o755,
  proc: 0o755,
  root: 0o700,
  run: 0o755,
  srv: 0o755,
  sys: 0o755,
  tmp: 0o1777,
  'usr/lib/trivet/engine': 0o755,
  var: 0o755,
};
const mergedDirectories = ['bin', 'sbin', 'lib', 'lib64'];

export async function placeSkeleton(tree: string): Promise<void> {
  for (const [name, mode] of Object.entries(directories)) await placeDirectory(tree, name, mode);
  for (const name of mergedDirectories) await placeLink(tree, name, `usr/${name}`);
}

/** Adds files that charts and CNI plugins expect on every node, and that no base package contains. */
export async function placeExpectedFiles(tree: string): Promise<void> {
  await placeText(tree, 'etc/localtime', utcZone());
  // The CNI plugins of service meshes run these programs on the machine, not in a container.
  await placeLink(tree, 'usr/bin/nsenter', 'busybox');
  for (const program of ['iptables', 'ip6tables'])
    for (const ending of ['', '-save', '-restore'])
      await placeLink(tree, `usr/sbin/${program}${ending}`, 'xtables-nft-multi');
}

/** Returns the time zone UTC as a TZif file of version 2 (RFC 8536): one time type, and no transitions. */
function utcZone(): Uint8Array {
  const name = Buffer.from('UTC\0');
  const header = Buffer.alloc(44);
  header.write('TZif2');
  // The last two counts are those of the time types, and of the bytes of their names.
  header.writeUInt32BE(1, 36);
  header.writeUInt32BE(name.length, 40);
  const timeType = Buffer.alloc(6);
  const block = Buffer.concat([header, timeType, name]);
  return Buffer.concat([block, block, Buffer.from('\nUTC0\n')]);
}
