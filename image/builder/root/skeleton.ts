/**
 * Creates the directories that must exist even if the image has no files for them, and the links of a merged
 * /usr.
 */
import { placeDirectory, placeLink } from './place.ts';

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
