/** Lists all files of an installation with their contents. Pure. */

import { parse, stringify } from 'yaml';
import { probeLinks, tunnelNames } from '../../base/cluster-network.ts';
import type { AddonUnit } from '../../components/declaration.ts';
import { mergeOver } from '../../config/checked-yaml.ts';
import { type HostNeeds, hostUnits } from './host-units.ts';
import { type Engine, type OwnUnit, ownAddonUnit, ownUnit } from './own-units.ts';
import { libraryNames, versionNames } from './package/layout.ts';
import { packageUnits } from './package/package-units.ts';
import { type PackedFiles, packedFile, type UnitName, unitNames } from './packed-files.ts';
import { engineSocket, installPaths } from './paths.ts';

export interface PlannedFile {
  /** An absolute path. */
  readonly path: string;
  readonly content: string | Uint8Array;
  readonly mode: number;
}

export interface PlannedLink {
  readonly path: string;
  readonly target: string;
  /** If true, the link is left out when the machine has something else at its path. */
  readonly isOptional?: boolean;
}

export interface InstallationPlan {
  readonly files: readonly PlannedFile[];
  readonly links: readonly PlannedLink[];
  readonly units: readonly OwnUnit[];
}

/**
 * The programs in the engine's archive look for their libraries at short, fixed paths. These links provide
 * the paths (image/builder/binary/engine/relocate.ts).
 */
const ownLibraries: readonly PlannedLink[] = [
  { path: `${installPaths.library}/ld`, target: 'engine/ld' },
  { path: `${installPaths.library}/lib`, target: 'engine/lib' },
];

const toCurrentVersion: readonly PlannedLink[] = (['program', 'engine', 'images'] as const).map((name) => ({
  path: installPaths[name],
  target: `${libraryNames.current}/${versionNames[name]}`,
}));

/** Without this, NetworkManager may remove the addresses and routes of these links. */
const unmanagedLinks = `# Written by "trivet install".
[device-trivet]
match-device=interface-name:pod???????????,${[...Object.values(probeLinks), tunnelNames.current].map((name) => `interface-name:${name}`).join(',')}
managed=0
`;

const withoutContainers: readonly UnitName[] = ['trivet.service', 'trivet-emulation.service'];

/**
 * @param engine null for a node without containers
 * @param config the machine's configuration; null to leave the existing file unchanged
 */
export function planFiles(
  packed: PackedFiles,
  engine: Engine | null,
  config: string | null,
  addonUnits: readonly AddonUnit[],
  host: HostNeeds = {},
): InstallationPlan {
  const text = (name: string): string => Buffer.from(packedFile(packed, name)).toString('utf8');
  const isPackage = host.recipeConfig !== undefined;
  const names = engine === null ? withoutContainers : unitNames;
  const ofAddons = engine === null ? [] : addonUnits.map((unit) => ownAddonUnit(unit, text(unit.name)));
  const common = [...names.map((name) => ownUnit(name, text(name), engine)), ...ofAddons, ...hostUnits(host)];
  const units = isPackage ? [...common, ...packageUnits(common)] : common;
  const files: PlannedFile[] = [
    { path: installPaths.ownConfig, content: ownConfig(engine !== null, host.recipeConfig), mode: 0o600 },
    ...(config === null ? [] : [{ path: installPaths.config, content: config, mode: 0o600 }]),
    ...units.map((unit) => ({ path: `${installPaths.units}/${unit.name}`, content: unit.text, mode: 0o644 })),
  ];
  const command = { path: installPaths.command, target: installPaths.program };
  const programs = [command, ...(isPackage ? toCurrentVersion : [])];
  if (engine === null) return { files, links: programs, units };
  const inLibrary = (name: string): string => `${installPaths.library}/${name}`;
  const images = [...packed.keys()].filter((name) => !isPackage && name.startsWith('images/'));
  return {
    units,
    files: [
      ...files,
      ...(host.hasNetworkManager
        ? [{ path: installPaths.networkManager, content: unmanagedLinks, mode: 0o644 }]
        : []),
      { path: inLibrary('native'), content: packedFile(packed, 'native'), mode: 0o755 },
      {
        path: inLibrary('containerd.toml'),
        content: engineConfig(text('containerd.toml'), engine),
        mode: 0o644,
      },
      { path: inLibrary('containers.sysctl'), content: text('containers.sysctl'), mode: 0o644 },
      { path: inLibrary('run-engine'), content: text('run-engine'), mode: 0o644 },
      { path: inLibrary('size-conntrack'), content: text('size-conntrack'), mode: 0o644 },
      ...images.map((name) => ({
        path: inLibrary(name),
        content: packedFile(packed, name),
        mode: name.includes('/rootfs/') ? 0o755 : 0o644,
      })),
    ],
    // One program does several jobs: the name under which it is started selects the job
    // (image/builder/native/README.md).
    links: [
      ...programs,
      { path: inLibrary('helper'), target: 'native' },
      { path: inLibrary('cni/trivet'), target: '../native' },
      { path: inLibrary('cni/loopback'), target: '../native' },
      { path: installPaths.kubeletLink, target: installPaths.kubelet, isOptional: true },
      ...(engine.isOwn ? ownLibraries : []),
    ],
  };
}

function ownConfig(hasContainers: boolean, recipeConfig = '{}'): string {
  const { images, kubelet } = installPaths;
  const settings = hasContainers
    ? { containers: { engine: engineSocket, images, kubelet } }
    : { node: { containers: 'off' } };
  const text = stringify(mergeOver(parse(recipeConfig), settings), { lineWidth: 0 });
  return `# Written by "trivet install", which replaces this file. Your own settings belong in ${installPaths.config}.\n${text}`;
}

/** Changes directories, socket and programs in the image's configuration of containerd. */
function engineConfig(text: string, { runtime }: Engine): string {
  const changed = text
    .replace(/^root = .*$/m, `root = "${installPaths.data}/containerd"`)
    .replace(/^state = .*$/m, `state = "${installPaths.runtime}/containerd"`)
    // /opt/cni belongs to the machine's other container engines.
    .replace('/opt/cni/bin', `${installPaths.library}/cni`)
    .replaceAll('/usr/lib/trivet/', `${installPaths.library}/`)
    // The engine of the distribution keeps its state in /run/containerd/runc.
    .replace(
      /^( *)BinaryName = .*$/gm,
      `$1BinaryName = "${runtime}"\n$1Root = "${installPaths.runtime}/containerd/runc"`,
    );
  return `${changed}\n[grpc]\n  address = "${engineSocket}"\n`;
}
