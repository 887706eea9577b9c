/** Records where every file of an image's root file system comes from: `NAME.files.json`. */
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { sizeOf } from '../../base/file-tree/content.ts';
import { digestOfContent } from '../../base/file-tree/digests.ts';
import { type DirectoryNode, ownedByRoot, type TreeNode, walk } from '../../base/file-tree/file-tree.ts';
import { ownFileDirectories } from '../root/base.ts';
import type { PackedProgram } from '../root/engine.ts';
import { listTree } from '../root/select.ts';
import type { PackageFacts } from './package-facts.ts';

export type FileOrigin =
  | { readonly kind: 'debian'; readonly package: string; readonly version: string }
  /** The executable, which is made of npm packages, Node and this project's runtime. */
  | { readonly kind: 'npm bundle' }
  /** A file from this project. */
  | { readonly kind: 'trivet' }
  | { readonly kind: 'recipe' }
  /** A file of a container image. Pods name the image by `reference`. */
  | { readonly kind: 'container image'; readonly reference: string }
  /** A file written by the build. */
  | { readonly kind: 'generated' };

export interface FileRecord {
  readonly path: string;
  readonly type: 'file' | 'link';
  /** In octal digits. */
  readonly mode: string;
  readonly sizeBytes: number;
  /** Only for files. */
  readonly sha256?: string;
  /** Only for links. */
  readonly target?: string;
  readonly origin: FileOrigin;
}

export interface ProvenanceOptions {
  readonly files: DirectoryNode;
  /** The references of the container images, by the directories in `files` that have their files. */
  readonly images: ReadonlyMap<string, string>;
  readonly packages: readonly PackageFacts[];
  /** Absolute paths of the files that the recipe adds. */
  readonly recipeFiles: readonly string[];
  /** Programs that the tree has only in a packed form. */
  readonly packed: readonly PackedProgram[];
}

const executable = 'usr/bin/trivet';
/**
 * Account files of this project. They count as generated, because the build can add accounts for extra
 * packages.
 */
const rewritten = new Set(['etc/passwd', 'etc/group', 'etc/shadow']);

/** Records all files and links of the tree, and the packed programs, sorted by path. */
export async function recordFiles(options: ProvenanceOptions): Promise<readonly FileRecord[]> {
  const originOf = await originTable(options);
  const placed = Array.from(walk(options.files), (one) => ({ ...one, origin: originOf(one.path) }));
  for (const { program, mountedAt, source } of options.packed) {
    const { mode, size } = await stat(source);
    const content = { file: source, offset: 0, sizeBytes: size };
    const node: TreeNode = { kind: 'file', ownership: ownedByRoot(mode & 0o7777), content };
    placed.push({ path: mountedAt, node, origin: originOf(program) });
  }
  placed.sort((a, b) => (a.path < b.path ? -1 : 1));
  const records: FileRecord[] = [];
  for (const { path: name, node, origin } of placed) {
    const shared = { path: `/${name.toWellFormed()}`, mode: `0${node.ownership.mode.toString(8)}`, origin };
    if (node.kind === 'link')
      records.push({ ...shared, type: 'link', sizeBytes: 0, target: node.target.toWellFormed() });
    if (node.kind !== 'file') continue;
    const sha256 = await digestOfContent(node.content);
    records.push({ ...shared, type: 'file', sizeBytes: sizeOf(node.content), sha256 });
  }
  return records;
}

async function originTable(options: ProvenanceOptions): Promise<(file: string) => FileOrigin> {
  const packages = new Map<string, FileOrigin>();
  for (const { name, version, paths } of options.packages) {
    for (const file of paths) packages.set(file, { kind: 'debian', package: name, version });
  }
  const own = new Set<string>();
  for (const [directory, target] of ownFileDirectories) {
    for (const file of await listTree(directory)) own.add(path.join(target, file));
  }
  const recipe = new Set(options.recipeFiles.map((file) => file.slice(1)));
  const images = [...options.images].map(([directory, reference]) => [`${directory}/`, reference] as const);
  return (file) => {
    const [, reference] = images.find(([start]) => file.startsWith(start)) ?? [];
    if (reference !== undefined) return { kind: 'container image', reference };
    if (recipe.has(file)) return { kind: 'recipe' };
    if (file === executable) return { kind: 'npm bundle' };
    if (own.has(file)) return { kind: rewritten.has(file) ? 'generated' : 'trivet' };
    // Newer packages have the kernel's configuration beside the modules.
    const moved = packages.get(file.replace(/^boot\/config-(.*)/, 'usr/lib/modules/$1/config'));
    // Kernel modules are stored decompressed, so that the file system's own compression works better. In
    // their Debian packages, the file names end in `.xz`.
    return packages.get(file) ?? packages.get(`${file}.xz`) ?? moved ?? { kind: 'generated' };
  };
}
