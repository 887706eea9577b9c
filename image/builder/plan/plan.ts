/**
 * Plans an image before anything is built, as plain data: names, packages, partitions, command line, the
 * device's configuration. The plan depends only on the recipe, the builder's version and the chosen
 * architecture.
 */

import { createHash } from 'node:crypto';
import { stringify } from 'yaml';
import type { SystemDiskRule } from '../../../runtime/config/disks-schema.ts';
import { networkFiles, type SettingsFile, timeFiles } from '../../../runtime/config/machine/network-files.ts';
import { proxyFiles } from '../../../runtime/config/machine/proxy.ts';
import { sysctlFiles } from '../../../runtime/config/machine/sysctls.ts';
import { formatsLine } from '../../../runtime/machine/updates/data-formats.ts';
import { quotaSupportLine } from '../../../runtime/machine/updates/quota-support.ts';
import { protocolLine } from '../../../runtime/machine/updates/require-compatible.ts';
import { type Architecture, type ArchitectureName, architectureOf } from '../../base/architecture.ts';
import { firmwarePackages } from '../drivers/firmware-packages.ts';
import { installerNeeds } from '../installer/needs.ts';
import { basePackages } from '../packages/base-packages.ts';
import type { RecipeFile } from '../recipe/file-schema.ts';
import { chooseGuestAgents, type GuestAgent } from '../recipe/guest-agents.ts';
import type { RecipeImage } from '../recipe/images-schema.ts';
import { moduleSets, modulesOf } from '../recipe/module-sets.ts';
import type { ParsedRecipe } from '../recipe/parse.ts';
import { type KernelFlavour, type Target, targetOf } from '../targets.ts';
import { keyFingerprintLine } from '../updates/key-fingerprint.ts';
import { boardParts, type PlannedOverlay, planOverlays } from './board-parts.ts';
import { driverPackagesOf, kernelWordsOf, nvidiaParts, reservedCpuParts } from './kernel-parts.ts';
import { lineTestParts } from './line-test-parts.ts';
import { networkParts } from './network-parts.ts';
import { joinParts, type PlannedLink } from './optional-parts.ts';

export interface ImagePlan {
  readonly name: string;
  readonly version: string;
  readonly architecture: Architecture;
  readonly target: Target;
  readonly kernelFlavour: KernelFlavour;
  /** The name of the image's files, without an extension. */
  readonly fileName: string;
  /** The Debian archive areas from which packages come. */
  readonly components: readonly string[];
  readonly basePackages: readonly string[];
  readonly extraPackages: readonly string[];
  readonly enabledUnits: readonly string[];
  readonly guestAgents: readonly GuestAgent[];
  /** Files that the recipe's settings require. */
  readonly settings: readonly SettingsFile[];
  readonly links: readonly PlannedLink[];
  /** The part of `extraPackages` that the recipe's settings require. */
  readonly featurePackages: readonly string[];
  /** Further files of the base packages, relative to the root. */
  readonly baseFiles: readonly string[];
  readonly overlays: readonly PlannedOverlay[];
  /** Paths of PEM files, relative to the recipe. */
  readonly certificates: readonly string[];
  readonly updates: {
    readonly source: string | null;
    readonly channel: string;
    readonly healthSeconds: number;
  };
  readonly files: readonly RecipeFile[];
  /** Container images that are part of the appliance image, besides the built-in ones. */
  readonly images: readonly RecipeImage[];
  /** The addons that the recipe enables. Their programs are never left out. */
  readonly enabledAddons: readonly string[];
  /** Kernel modules in addition to those of the target. */
  readonly extraModules: readonly string[];
  /** The modules in `kernel.modules`, which are also loaded at boot. */
  readonly recipeModules: readonly string[];
  /** Whether the recipe has `kernel.drivers`. */
  readonly hasExternalDrivers: boolean;
  /** The packages of `kernel.drivers`. They are taken without their dependencies. */
  readonly driverPackages: readonly string[];
  /** The packages from which the image takes microcode, and the firmware of its modules. */
  readonly firmwarePackages: readonly string[];
  /** How the data partition is encrypted. Absent if it is not encrypted. */
  readonly dataEncryption?: 'tpm2';
  /** Absent if the recipe asks for no installer. */
  readonly installer?: { readonly disk: SystemDiskRule };
  /** The kernel's command line without the options that depend on the root hash. */
  readonly commandLine: string;
  readonly startsFromBios: boolean;
  readonly hasShim: boolean;
  readonly espBytes: number;
  readonly slotBytes: number;
  readonly verityBytes: number;
  /** The content of `/etc/trivet/config.yaml`. */
  readonly configuration: string;
  /** The content of `/usr/lib/os-release`. */
  readonly osRelease: string;
  /** The date of every file in the image, in seconds since 1970. */
  readonly sourceDateEpoch: number;
}

/**
 * Names of the two slots. Each slot holds one version of the system: an update replaces the version that is
 * not running. `disk/` and the initrd use the same names.
 */
export const slotNames = ['a', 'b'] as const;

/**
 * All images have the same date, so that their bytes depend on their content and not on the time of the
 * build.
 */
const sourceDateEpoch = Date.UTC(2026, 0, 1) / 1000;

const mebibyte = 1024 * 1024;

/** @param architectureName one of the recipe's architectures. Default: the first. */
export function planImage(
  { recipe, written }: ParsedRecipe,
  builderVersion: string,
  architectureName: ArchitectureName = recipe.architecture[0]!,
): ImagePlan {
  const architecture = architectureOf(architectureName);
  const target: Target = {
    ...targetOf(recipe.target),
    ...(recipe.kernel.backports && { needsBackports: true }),
  };
  const { name, version } = imageNameOf(recipe, builderVersion, architecture);
  const sizes = sizesOf(recipe, target, architecture);
  const parts = joinParts([
    networkParts(recipe, target),
    boardParts(recipe.board, target.name),
    nvidiaParts(recipe.kernel, architecture),
    reservedCpuParts(recipe.kernel),
    recipe.installer ? lineTestParts : {},
  ]);
  const kernelFlavour = recipe.kernel.flavour ?? target.kernelFlavour;
  const { encrypt } = recipe.data;
  return {
    name,
    version,
    architecture,
    target,
    kernelFlavour,
    fileName: `trivet-${name}-${version}`,
    components: [
      ...new Set(['main', ...target.components, ...parts.components, ...recipe.debian.components]),
    ],
    basePackages: [
      ...basePackages(architecture, target, kernelFlavour, encrypt !== undefined),
      ...(recipe.installer ? installerNeeds.packages : []),
    ],
    extraPackages: [...recipe.packages, ...parts.packages].sort(),
    enabledUnits: recipe.enable,
    settings: [...settings(recipe), ...parts.settings],
    links: parts.links,
    featurePackages: parts.packages,
    baseFiles: parts.baseFiles,
    overlays: planOverlays(recipe.board, target.name),
    certificates: recipe.certificates,
    guestAgents: chooseGuestAgents(recipe),
    updates: { ...recipe.update, source: recipe.update.source ?? null },
    files: recipe.files,
    images: recipe.images,
    enabledAddons: Object.entries(recipe.addons).flatMap(([addon, { enabled }]) =>
      enabled && !recipe.node?.witness ? addon : [],
    ),
    recipeModules: recipe.kernel.modules,
    hasExternalDrivers: recipe.kernel.drivers.length > 0,
    driverPackages: driverPackagesOf(recipe.kernel),
    firmwarePackages: recipe.kernel.firmware ? firmwarePackages(target.name, architectureName) : [],
    extraModules: [
      ...recipe.kernel.modules,
      ...modulesOf(recipe.kernel.moduleSets, architectureName, target.needsBackports),
      ...parts.modules,
      ...(recipe.installer ? installerNeeds.modules : []),
    ],
    ...(recipe.installer && { installer: recipe.installer }),
    ...(encrypt === undefined ? {} : { dataEncryption: encrypt }),
    commandLine: commandLine(recipe.console ?? target.consoles(architecture), [
      ...target.kernelWords,
      ...kernelWordsOf(recipe.kernel),
      recipe.kernel.commandLine.trim(),
    ]),
    // Under a BIOS, the TPM would give the key of the data to any system.
    startsFromBios: architecture.hasBios && encrypt === undefined && target.name !== 'linux',
    hasShim: recipe.secureBoot === 'shim',
    espBytes: sizes.esp,
    slotBytes: sizes.slot,
    verityBytes: verityBytes(sizes.slot),
    configuration: configuration(written),
    osRelease: osRelease(name, version, recipe.keyFingerprint),
    sourceDateEpoch,
  };
}

function settings(recipe: ParsedRecipe['recipe']): readonly SettingsFile[] {
  const files = [
    ...networkFiles(recipe.network),
    ...timeFiles(recipe.time.servers),
    ...proxyFiles(recipe.proxy, recipe.network, 'image'),
    ...sysctlFiles(recipe.kernel.sysctls, 'image'),
  ];
  // The initrd reads this file.
  files.push({ path: '/usr/lib/trivet/hostname', content: `${recipe.hostname}\n` });
  const consoles = recipe.agent.admin?.consoles ?? [];
  if (consoles.length > 0) {
    // trivet.service has `DevicePolicy=closed`, so the agent can open the consoles only with these lines.
    const lines = consoles.map((device) => `DeviceAllow=${device} rw\n`);
    const content = `[Service]\n${lines.join('')}`;
    files.push({ path: '/usr/lib/systemd/system/trivet.service.d/consoles.conf', content });
  }
  const preloaded = recipe.kernel.moduleSets.flatMap((name) => moduleSets[name].preload ?? []);
  if (preloaded.length > 0) {
    const content = `[Service]\nExecStartPre=-/usr/sbin/modprobe --all ${preloaded.join(' ')}\n`;
    files.push({ path: '/usr/lib/systemd/system/containerd.service.d/module-sets.conf', content });
  }
  if (recipe.data.maxSize !== undefined) {
    const content = `[Partition]\nSizeMaxBytes=${recipe.data.maxSize}\n`;
    files.push({ path: '/usr/lib/repart.d/50-data.conf.d/recipe.conf', content });
  }
  if (recipe.data.encrypt !== undefined) {
    // The machine encrypts its recovery key for these operators.
    const content = `${JSON.stringify(recipe.operators ?? [])}\n`;
    files.push({ path: '/usr/lib/trivet/recovery-operators.json', content });
  }
  // `resolveRecipe` has put all manifests into one text.
  const [manifests] = recipe.manifests;
  if (typeof manifests === 'object')
    files.push({ path: '/usr/lib/trivet/manifests.json', content: manifests.content, mode: 0o600 });
  return files;
}

/**
 * The kernel's command line.
 * - The last console is /dev/console.
 * - `panic=10` restarts the machine ten seconds after a panic, so that boot counting can choose the other
 *   slot.
 * - `oops=panic` also restarts it after a smaller fault of the kernel, which can leave locks held for ever.
 * - `net.ifnames=0` names the first network card eth0, whatever bus it is on.
 * - `TERM=dumb` avoids colours, because console output often goes to a file.
 */
function commandLine(consoles: readonly string[], more: readonly string[]): string {
  const words = [
    ...consoles.map((name) => `console=${name}`),
    'quiet',
    'loglevel=4',
    'panic=10',
    'oops=panic',
    'systemd.show_status=auto',
    'TERM=dumb',
    'net.ifnames=0',
    ...more,
  ];
  return words.filter((word) => word !== '').join(' ');
}

function sizesOf(
  recipe: ParsedRecipe['recipe'],
  target: Target,
  architecture: Architecture,
): { readonly esp: number; readonly slot: number } {
  const { esp, slot } = target.defaultSizes(architecture);
  return { esp: recipe.sizes.esp ?? esp * mebibyte, slot: recipe.sizes.slot ?? slot * mebibyte };
}

/**
 * Returns the size of a partition for a slot's hash tree. The tree has a hash of 32 bytes for each block of
 * 4096 bytes. These hashes also fill blocks, which are hashed in turn. Together this is less than a hundredth
 * of the slot. The result is a whole number of mebibytes.
 */
function verityBytes(slotBytes: number): number {
  return Math.ceil(slotBytes / 100 / mebibyte + 1) * mebibyte;
}

function configuration(written: Readonly<Record<string, unknown>>): string {
  const agent = (written.agent ?? {}) as Record<string, unknown>;
  const head = '# Made from the recipe by trivet build. `trivet config` shows what is in force.\n';
  const shared = ['cluster', 'operators', 'node', 'registries', 'addons'].filter(
    (name) => written[name] !== undefined,
  );
  const all = { ...Object.fromEntries(shared.map((name) => [name, written[name]])), ...agent };
  return Object.keys(all).length === 0 ? `${head}{}\n` : head + stringify(all);
}

function osRelease(name: string, version: string, keyFingerprint: string | undefined): string {
  return [
    'ID=trivet',
    'ID_LIKE=debian',
    'NAME=Trivet',
    `PRETTY_NAME="Trivet ${version} (${name})"`,
    `VERSION_ID="${version}"`,
    `IMAGE_ID=${name}`,
    `IMAGE_VERSION=${version}`,
    quotaSupportLine,
    formatsLine,
    protocolLine,
    ...(keyFingerprint === undefined ? [] : [keyFingerprintLine(keyFingerprint)]),
    '',
  ].join('\n');
}

/** Derives a UUID from a text. RFC 9562 reserves version 8 for UUIDs with an application's own method. */
export function derivedUuid(text: string): string {
  const hex = createHash('sha256').update(text).digest('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

export function imageNameOf(
  recipe: ParsedRecipe['recipe'],
  builderVersion: string,
  architecture: Architecture,
): Pick<ImagePlan, 'name' | 'version'> {
  // A recipe for several architectures makes several images. They need different names, so that an update for
  // one architecture is never installed on another.
  const name = recipe.architecture.length > 1 ? `${recipe.name}-${architecture.name}` : recipe.name;
  return { name, version: recipe.version ?? builderVersion };
}
