/**
 * The Debian packages from which every image is made. `root/contents.txt` lists the files that are taken from
 * them, and `root/encrypted-data/contents.txt` lists the additional files for encrypted data.
 */
import { addonNeeds } from '../../../runtime/components/needs.ts';
import type { Architecture } from '../../base/architecture.ts';
import type { KernelFlavour, Target } from '../targets.ts';
import { backports } from './apt.ts';

/**
 * Base packages that are taken without their dependencies, because the image needs only the public
 * authorities, time zones, `blkid` and `fstrim`. A recipe that names or needs one still gets it whole.
 */
export const barePackages = ['ca-certificates', 'tzdata', 'util-linux'];

/** The packages with GRUB and shim. They are taken without their dependencies too. */
export function loaderPackages({
  architecture,
  startsFromBios,
  hasShim,
}: {
  readonly architecture: Architecture;
  readonly startsFromBios: boolean;
  readonly hasShim: boolean;
}): readonly string[] {
  return [
    // The second package has GRUB's licence.
    ...(startsFromBios ? ['grub-pc-bin', 'grub-common'] : []),
    ...(hasShim ? ['shim-signed', `shim-helpers-${architecture.debian}-signed`] : []),
  ];
}

/** The packages from which a machine without an image of Trivet gets its programs. */
export const enginePackages = [
  'containerd',
  'crun',
  'nftables',
  'iproute2',
  'wireguard-tools',
  'wireguard-go',
  'haproxy',
];

export function basePackages(
  architecture: Architecture,
  target: Target,
  flavour: KernelFlavour,
  encryptsData = false,
): readonly string[] {
  // `tar` unpacks container images.
  if (target.name === 'linux') return [...enginePackages, 'tar'];
  return [
    'base-files',
    'libc6',
    'systemd',
    'systemd-sysv',
    'udev',
    'systemd-repart',
    'systemd-resolved',
    'systemd-timesyncd',
    'kmod',
    'mount',
    'e2fsprogs',
    // `busybox-static` is for the initrd and the running system, `dmsetup` only for the initrd.
    'busybox-static',
    'dmsetup',
    // The container engine, and the programs that set up the pods' network.
    'containerd',
    'crun',
    'nftables',
    'iptables',
    'iproute2',
    'wireguard-tools',
    ...addonNeeds.flatMap(({ programs = {} }) => Object.keys(programs)),
    architecture.kernelPackages[flavour] + (target.needsBackports ? `/${backports}` : ''),
    ...target.bootPackages,
    ...(encryptsData ? encryptionPackages : []),
  ];
}

/**
 * The `libtss2` libraries must be listed here: systemd loads them at run time, and no package declares a
 * dependency on them.
 */
const encryptionPackages = [
  'systemd-cryptsetup',
  'cryptsetup-bin',
  'libtss2-esys-3.0.2-0t64',
  'libtss2-mu-4.0.1-0t64',
  'libtss2-rc0t64',
  'libtss2-tcti-device0t64',
];
