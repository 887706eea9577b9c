/**
 * Follows a program's certain imports through the files of its image, by Node's rules. It enters the
 * project's own files and workspaces. A package from npm only has to exist.
 */
import { isBuiltin } from 'node:module';
import { posix as path } from 'node:path';
import { isSet, stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { DirectoryNode } from '../../../base/file-tree/file-tree.ts';
import { nodeAt, readTextAt, realPathAt } from '../read-tree.ts';

export interface ContainerFiles {
  readonly root: DirectoryNode;
  /** Whether a volume may supply or replace this path. */
  readonly isMounted: (file: string) => boolean;
}

export interface MissingImport extends CertainImport {
  readonly importer: string;
  /** The absolute path that the import means. Null if a whole package is missing. */
  readonly file: string | null;
}

/** Null: it cannot be judged, or needs no further look. */
type Resolved = { readonly found: string } | { readonly missing: string | null } | null;

const endings = ['', '.js', '.json', '.node'];
/** `require` also searches these folders. Debian's packages of modules use all but the last. */
const globalFolders = [
  '/usr/share/nodejs',
  '/usr/lib/nodejs',
  '/usr/lib/x86_64-linux-gnu/nodejs',
  '/usr/lib/aarch64-linux-gnu/nodejs',
  '/usr/local/lib/node',
];

interface CertainImport {
  readonly kind: 'import' | 'require';
  readonly name: string;
}

/** esbuild prints each statement of the top level at the start of a line, and indents all others. */
const importLine = /^(?:import |(?:import [^"']*|export [*{][^"']*|\} )from )"([^"\\]+)"/;
const requireLine =
  /^(?:(?:(?:const|let|var) [^="']+|module\.exports|\}) = )?(?:\w+\()*require\("([^"\\]+)"\)/;
const changingLine =
  /"[^"]*(alias|module-path|tsconfig-paths|rootpath|ts-node|\/register)[^"]*"|"(esm|tsx\b.*)"|NODE_PATH|_resolveFilename|registerHooks|(module|main)\.paths|require\.extensions|(exec|spawn|write|copy|cp|link|rename)\w*Sync/;

/** Returns the first import that must fail, or null. @param entry the path that `node` gets */
export async function findMissingImport(entry: string, files: ContainerFiles): Promise<MissingImport | null> {
  const visited = new Set<string>();
  let trustsRequire = true;
  const visit = async (importer: string): Promise<MissingImport | null> => {
    if (visited.has(importer) || !/(\.[cm]?[jt]s|\/[^./]+)$/.test(importer)) return null;
    visited.add(importer);
    const source = (await readTextAt(files.root, importer)) ?? '';
    for (const step of await loadStepsOf(source, /\.[cm]?ts$/.test(importer))) {
      if (step.kind === 'change') trustsRequire = false;
      else if (step.kind === 'import' || trustsRequire) {
        const resolved = await resolve(step, path.dirname(importer), files);
        if (resolved === null) continue;
        const fault =
          'found' in resolved ? await visit(resolved.found) : { ...step, importer, file: resolved.missing };
        if (fault !== null) return fault;
      }
    }
    return null;
  };
  const start = await resolvePath(entry, 'require', files);
  return start !== null && 'found' in start ? visit(start.found) : null;
}

async function resolve(
  { kind, name }: CertainImport,
  folder: string,
  files: ContainerFiles,
): Promise<Resolved> {
  if (isBuiltin(name) || /[:#?%]/.test(name)) return null;
  if (/^(\/|\.\.?(\/|$))/.test(name)) return resolvePath(path.resolve(folder, name), kind, files);
  const [, packageName = name, inner] = /^((?:@[^/]+\/)?[^/]+)(\/.+)?$/.exec(name) ?? [];
  const above = foldersFrom(folder);
  for (const place of [...above.map((one) => path.join(one, 'node_modules')), ...globalFolders]) {
    const home = path.join(place, packageName);
    if (files.isMounted(home)) return null;
    const real = endings.map((ending) => realPathAt(files.root, home + ending)).find(Boolean);
    if (real === undefined) continue;
    const manifest = await readManifest(files.root, real);
    if (/\/node(_modules|js)?\//.test(real) || isSet(manifest, 'exports')) return null;
    return inner === undefined ? resolvePath(real, 'require', files) : resolvePath(real + inner, kind, files);
  }
  // A package can import itself by its name.
  for (const one of above)
    if (stringAt(await readManifest(files.root, one), 'name') === packageName) return null;
  return { missing: null };
}

/** Only `require` adds endings, and looks into a folder. */
async function resolvePath(
  file: string,
  kind: CertainImport['kind'],
  files: ContainerFiles,
): Promise<Resolved> {
  const main = stringAt(await readManifest(files.root, file), 'main');
  const inFolder = [main, `${main}/index`, 'index'].map((name) => path.join(file, name));
  const candidates =
    kind === 'import' ? [file] : [file, ...inFolder].flatMap((one) => endings.map((ending) => one + ending));
  for (const candidate of candidates) {
    if (files.isMounted(candidate)) return null;
    if (nodeAt(files.root, candidate)?.kind === 'file') return { found: realPathAt(files.root, candidate)! };
  }
  return { missing: path.join(file, main) };
}

function foldersFrom(folder: string): readonly string[] {
  return folder === '/' ? [folder] : [folder, ...foldersFrom(path.dirname(folder))];
}

async function readManifest(root: DirectoryNode, folder: string): Promise<unknown> {
  const text = await readTextAt(root, `${folder}/package.json`);
  return Promise.try(() => JSON.parse(text?.trim() ?? '{}')).catch(() => ({}));
}

/** `change`: from here on, `require` may find more than the image has, by an alias or in a written file. */
type LoadStep = CertainImport | { readonly kind: 'change' };

/**
 * Finds the modules that a source file loads whenever it runs. The file is parsed, and never executed.
 * Returns the steps in their order, or none for a file that cannot be judged.
 */
async function loadStepsOf(source: string, isTypeScript: boolean): Promise<readonly LoadStep[]> {
  const { transform } = await import('esbuild');
  // An ES module cannot return from its top level. So a file that may skip its own imports does not parse.
  const code = await transform(`${source}\n;export {}`, {
    loader: isTypeScript ? 'ts' : 'js',
    legalComments: 'none',
    // A template could have lines that look like statements.
    supported: { 'template-literal': false },
  }).then(
    (result) => result.code,
    (error: Error) => ('errors' in error ? '' : Promise.reject(error)),
  );
  return code.split('\n').flatMap((line): readonly LoadStep[] => {
    const [imported, required] = [importLine.exec(line)?.[1], requireLine.exec(line)?.[1]];
    return [
      ...(imported === undefined ? [] : [{ kind: 'import', name: imported } as const]),
      ...(required === undefined ? [] : [{ kind: 'require', name: required } as const]),
      ...(changingLine.test(line) ? [{ kind: 'change' } as const] : []),
    ];
  });
}
