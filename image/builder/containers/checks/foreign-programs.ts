/** Finds the programs, libraries and Node addons among the user's files that are for another processor. */
import { type Architecture, isArchitectureName } from '../../../base/architecture.ts';
import { type DirectoryNode, type FileNode, walk } from '../../../base/file-tree/file-tree.ts';
import type { Libc } from '../inspect-image.ts';
import { readFormat } from './program-format.ts';

export interface Binary {
  /** The absolute path in the container. */
  readonly path: string;
  readonly node: FileNode;
  readonly platform: string;
}

/** Most files of a Node project have these endings, so that reading them would only cost time. */
const textEnding = /\.([cm]?[jt]s|json|map|md|html|css|svg|png|txt|ya?ml)$/;
const libraryEnding = /\.(node|so(\.\d+)*)$/;
/** The words by which file names tell the builds of one program apart. */
const platformWord =
  /[._-]?(?<![a-z0-9])(x64|x86[_-]64|x86|amd64|ia32|i[36]86|aarch64|arm(64|hf|el|v\dl?)?|riscv64|ppc64(le)?|s390x|loong64|linux(musl)?|android|freebsd|darwin|win32|universal|msvc|glibc|(gnu|musl)(eabihf)?)(?![a-z0-9])/g;

/** Returns the files with machine code. Firmware for microcontrollers is data, unless it is executable. */
export async function listBinaries(root: DirectoryNode): Promise<readonly Binary[]> {
  const binaries: Binary[] = [];
  for (const { path, node } of walk(root)) {
    if (node.kind !== 'file' || textEnding.test(path)) continue;
    const format = await readFormat(node);
    if (format.kind !== 'binary') continue;
    const { platform } = format;
    const isExecutable = (node.ownership.mode & 0o111) !== 0;
    // Packages have helpers for macOS and Windows that they never start on Linux.
    const isHelper = ['macOS', 'Windows'].includes(platform);
    if (libraryEnding.test(path) || isArchitectureName(platform) || (isExecutable && !isHelper))
      binaries.push({ path: `/${path}`, node, platform });
  }
  return binaries;
}

export function runsOn({ path, platform }: Binary, architecture: Architecture, libc: Libc | null): boolean {
  const otherSystem = /(?<![a-z])(android|freebsd)-/;
  const otherLibc = libc === 'musl' ? /[.-](glibc|gnu)\b/ : /[.-](linux)?musl\b/;
  const inPackage = path.includes('/node_modules/') ? path.replace(/^.*\/node_modules\//, '') : '';
  return (
    platform === architecture.name && !otherSystem.test(inPackage) && !(libc && otherLibc.test(inPackage))
  );
}

/**
 * Leaves out a file that has a build for the architecture beside it: in the same npm package, or under a name
 * that differs only in the platform.
 * @param libc null if it is unknown
 */
export function findForeign(
  binaries: readonly Binary[],
  architecture: Architecture,
  libc: Libc | null,
): readonly Binary[] {
  const familyOf = ({ path }: Binary): string =>
    (/^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? path).replace(platformWord, '');
  const served = new Set(binaries.filter((one) => runsOn(one, architecture, libc)).map(familyOf));
  return binaries.filter((one) => !served.has(familyOf(one)));
}

/** The message names this many files, and counts the others. */
const maxNamedFiles = 3;

export function nameBinaries(binaries: readonly Binary[]): string {
  const named = binaries.slice(0, maxNamedFiles).map(({ path, platform }) => `${path} (${platform})`);
  const more = binaries.length - named.length;
  return named.join(', ') + (more > 0 ? ` and ${more} more` : '');
}
