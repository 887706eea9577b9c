/**
 * Reads the API packages of a Go source tree. Each has a `generated.proto`, which defines its wire format,
 * and a path that matches `wantedPackages`.
 */
import { globSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { GoPackage } from './declarations.ts';
import { parseGoFile } from './parse.ts';

/**
 * Types and constants are read only from these files. Other files are only searched for the name of the API
 * group.
 */
const wantedFiles = new Set(['types.go', 'doc.go', 'group_version.go', 'watch.go', 'time_proto.go']);
/**
 * The packages with API types. Other packages declare only a few types, such as Quantity, which `words.ts`
 * lists. `testapigroup` is for upstream's tests.
 */
const wantedPackages = /^k8s\.io\/(api|metrics|apimachinery\/pkg\/apis)\/(?!testapigroup)/;

/**
 * Returns the packages sorted by path.
 * @param root the directory that contains `k8s.io/`.
 */
export async function readGoPackages(root: string): Promise<readonly GoPackage[]> {
  const directories = globSync('k8s.io/**/generated.proto', { cwd: root }).map((file) => path.dirname(file));
  const wanted = directories.filter((directory) => wantedPackages.test(directory)).sort();
  return Promise.all(wanted.map((directory) => readGoPackage(root, directory)));
}

async function readGoPackage(root: string, directory: string): Promise<GoPackage> {
  const names = (await readdir(path.join(root, directory))).filter((name) => name.endsWith('.go')).sort();
  const texts = await Promise.all(names.map((name) => readFile(path.join(root, directory, name), 'utf8')));
  const files = names.flatMap((name, index) =>
    wantedFiles.has(name) ? [parseGoFile(texts[index]!, directory, `${directory}/${name}`)] : [],
  );
  const group = /^\/\/ \+groupName=(\S*)$/m.exec(texts[names.indexOf('doc.go')] ?? '')?.[1];
  return {
    path: directory,
    // Some packages, such as `apps/v1`, have no marker, but a constant with the name of their group.
    group: group ?? (/\/v\d\w*$/.test(directory) ? groupOf(texts) : null),
    types: new Map(files.flatMap((file) => file.types)),
    constants: files.flatMap((file) => file.constants),
  };
}

function groupOf(texts: readonly string[]): string | null {
  return (
    texts.map((text) => /^const GroupName = "(.*)"$/m.exec(text)?.[1]).find((name) => name !== undefined) ??
    null
  );
}
