/** The named sets of `kernel.moduleSets`: modules that are too large, or too rarely used, for every image. */
import type { ArchitectureName } from '../../base/architecture.ts';

interface ModuleSet extends Partial<Readonly<Record<ArchitectureName, string>>> {
  /** The modules for all architectures, separated by spaces. Dependencies are added automatically. */
  readonly all: string;
  /** A module that the kernel does not load on demand. */
  readonly preload?: string;
  /** True if Debian's cloud kernel lacks the modules. */
  readonly needsFullKernel?: true;
}

/** The kernel requests ciphers by name, so the module files do not show them as dependencies. */
const ciphers = 'ccm cmac ctr ecb gcm ghash-generic sha512_generic';
/** The names of these modules in the kernel of Debian's backports. */
const newerNames: Readonly<Record<string, string>> = {
  'ghash-generic': 'libgf128hash',
  sha512_generic: 'sha512',
};

const table = {
  nfs: { all: 'nfs nfsv3 nfsv4 nfsd' },
  cifs: { all: `cifs ${ciphers}` },
  iscsi: { all: 'iscsi_tcp dm-multipath dm-round-robin dm-service-time', preload: 'iscsi_tcp' },
  ipvs: { all: 'ip_vs ip_vs_rr ip_vs_wrr ip_vs_lc ip_vs_wlc ip_vs_sh xt_ipvs', preload: 'ip_vs' },
  bluetooth: { all: `bluetooth btusb hci_uart rfcomm bnep ${ciphers}`, needsFullKernel: true },
  cameras: { all: 'uvcvideo', needsFullKernel: true },
  sound: { all: 'snd-usb-audio', needsFullKernel: true },
  graphics: {
    all: 'virtio-gpu',
    x86_64: 'i915 xe amdgpu',
    arm64: 'vc4 v3d i2c-brcmstb panfrost',
    needsFullKernel: true,
  },
} satisfies Record<string, ModuleSet>;

export type ModuleSetName = keyof typeof table;
export const moduleSets: Readonly<Record<ModuleSetName, ModuleSet>> = table;
export const moduleSetNames = Object.keys(table) as [ModuleSetName, ...ModuleSetName[]];

export function modulesOf(
  sets: readonly ModuleSetName[],
  architecture: ArchitectureName,
  isBackport = false,
): readonly string[] {
  return sets
    .flatMap((name) => [moduleSets[name].all, moduleSets[name][architecture]])
    .flatMap((names) => names?.split(' ') ?? [])
    .map((name) => (isBackport ? (newerNames[name] ?? name) : name));
}
