/** Checks every import of the project against the order of layers, and looks for import cycles. */
import path from 'node:path';
import type { SourceFile } from './sources.ts';

/**
 * The layers, from the lowest to the highest. A file may import from its own folder, and from all earlier
 * rows. Folders in one row may not import each other.
 */
const layers: readonly (readonly string[])[] = [
  ['runtime/base'],
  ['runtime/testing'],
  ['runtime/raft', 'runtime/admin', 'runtime/config'],
  ['runtime/peers'],
  ['runtime/datastore'],
  ['runtime/cluster'],
  ['runtime/machine', 'runtime/kubernetes/api'],
  ['runtime/kubernetes/apiserver'],
  ['runtime/kubernetes/client'],
  ['runtime/kubernetes/controllers'],
  ['runtime/kubernetes/scheduler', 'runtime/kubernetes/network'],
  ['runtime/kubernetes/node'],
  ['runtime/components'],
  ['runtime/migrations'],
  ['runtime/agent'],
  ['runtime/cli'],
  ['runtime/main.ts', 'runtime/main.test.ts'],
  ['image/base'],
  ['image/builder'],
  ['image/media'],
  ['image/fleet'],
  ['image/local'],
  ['image/cli'],
  ['image/main.ts', 'image/main.test.ts', 'image/launch'],
  ['image/dev'],
  ['runtime/tests'],
  ['qemu-tests'],
];

/** A test in one of these folders may use the folder's higher layers, such as a command for its input. */
const testedTogether = ['runtime/kubernetes/', 'image/'];

type Graph = ReadonlyMap<string, readonly string[]>;

const importPattern =
  /(?:^|\n)\s*(?:import|export)\s[^'";]*?from\s+'(\.[^']+)'|import\(\s*'(\.[^']+)'\s*\)|(?:^|\n)\s*import\s+'(\.[^']+)'/g;

/** Returns one sentence for each violation. */
export function checkImports(sources: readonly SourceFile[]): string[] {
  const graph = new Map(sources.map((file) => [file.path, importsOf(file)]));
  const problems = [...graph].flatMap(([file, targets]) =>
    // The compiler reports imports of missing files.
    targets
      .filter((target) => graph.has(target))
      .map((target) => validateImport(file, target))
      .filter((problem) => problem !== null),
  );
  const cycles = findCycles(graph).map((files) => `an import cycle: ${files.join(' -> ')}`);
  return [...problems, ...cycles, ...findComponentCycles(graph)];
}

export function importsOf(file: SourceFile): string[] {
  const found = [...file.text.matchAll(importPattern)].map((match) => match[1] ?? match[2] ?? match[3] ?? '');
  return found.map((target) => path.posix.join(path.posix.dirname(file.path), target));
}

function validateImport(file: string, target: string): string | null {
  const [from, to] = [layerOf(file), layerOf(target)];
  if (from === null) return `${file} is in no layer: add its folder to image/dev/imports.ts`;
  if (isTestCode(target) && !isTestCode(file)) return `${file} imports ${target}: only tests may import it`;
  if (to === null || isDeclaration(target) || from.folder === to.folder || to.row < from.row) return null;
  if (isTestCode(file) && to.folder === 'runtime/testing') return null;
  const areBothIn = (folder: string): boolean => file.startsWith(folder) && target.startsWith(folder);
  if (isTestCode(file) && testedTogether.some(areBothIn)) return null;
  return `${file} imports ${target}: ${to.folder} is not a lower layer than ${from.folder}`;
}

export function layerOf(file: string): { readonly folder: string; readonly row: number } | null {
  for (const [row, folders] of layers.entries()) {
    const folder = folders.find((name) => file === name || file.startsWith(`${name}/`));
    if (folder !== undefined) return { folder, row };
  }
  return null;
}

/** Declarations are plain data for all layers. `runtime/components/list.test.ts` limits what they load. */
function isDeclaration(file: string): boolean {
  return /^runtime\/components\/(list|(.*\/)?declaration)\.ts$/.test(file);
}

export function isTestCode(file: string): boolean {
  return /\.test\.ts$|\/testing\/|^(runtime\/tests|qemu-tests|image\/(dev|host))\//.test(file);
}

/**
 * Treats each folder or file directly in `runtime/components/` as one node. Tests may use any component.
 * The message has one import for each step, because a cycle of folders needs no cycle of files.
 */
function findComponentCycles(graph: Graph): string[] {
  const componentOf = (file: string) => /^runtime\/components\/([^/]+)/.exec(file)?.[1];
  const examples = new Map<string, Map<string, string>>();
  for (const [file, targets] of graph) {
    const from = componentOf(file);
    if (from === undefined || isTestCode(file)) continue;
    const imported = examples.get(from) ?? new Map<string, string>();
    examples.set(from, imported);
    for (const target of targets) {
      const to = componentOf(target);
      if (to !== undefined && to !== from && !isDeclaration(target))
        imported.set(to, `${file} imports ${target}`);
    }
  }
  const folders = new Map([...examples].map(([from, imported]) => [from, [...imported.keys()]]));
  return findCycles(folders).map((cycle) => {
    const steps = cycle.slice(1).map((to, index) => examples.get(cycle[index]!)?.get(to));
    return `a cycle of components: ${cycle.join(' -> ')} (${steps.join('; ')})`;
  });
}

/**
 * Searches depth first. Reaching a file that is already on the current path means that there is a cycle. Each
 * cycle is reported once.
 */
function findCycles(graph: Graph): string[][] {
  const finished = new Set<string>();
  const way: string[] = [];
  const cycles: string[][] = [];
  const visit = (file: string): void => {
    const start = way.indexOf(file);
    if (start >= 0) cycles.push([...way.slice(start), file]);
    if (start >= 0 || finished.has(file)) return;
    way.push(file);
    for (const target of graph.get(file) ?? []) visit(target);
    way.pop();
    finished.add(file);
  };
  for (const file of graph.keys()) visit(file);
  return cycles;
}
