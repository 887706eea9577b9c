/** Finds the packages of a Node project that will not work in its image. No install script runs there. */
import type { DirectoryNode } from '../../../base/file-tree/file-tree.ts';
import type { Finding } from '../checks/findings.ts';
import { type Binary, runsOn } from '../checks/foreign-programs.ts';
import { nodeAt, readTextAt } from '../read-tree.ts';
import { cpuOf, type NodePlatform } from './install-packages.ts';
import { projectDirectory } from './node-image.ts';
import { type LockEntry, type NodeProject, packageNameOf } from './read-project.ts';

/** The tree of an image's own files, with the installed packages. */
export interface InstalledTree {
  readonly root: DirectoryNode;
  readonly binaries: readonly Binary[];
}

/** A package that depends on one of these downloads its addon in its install script. */
const downloaders = ['prebuild-install', 'node-pre-gyp', '@mapbox/node-pre-gyp'];
const installScripts = ['preinstall', 'install', 'postinstall'];
const compilingScript = /gyp|prebuild|cmake-js|napi|cargo/;

/** @param tree null if the packages are not installed. Then only the lock file is read. */
export async function checkAddons(
  project: NodeProject,
  platform: NodePlatform,
  tree: InstalledTree | null,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const { name: target } = platform.architecture;
  for (const [location, entry] of productionPackages(project)) {
    const name = packageNameOf(location);
    const unlocked = findUnlockedBuild(project, entry, platform);
    if (unlocked !== undefined) {
      const text = `${project.lockFile} lacks ${unlocked}, which ${name} needs on ${target}: delete node_modules and ${project.lockFile}, and run "npm install"`;
      findings.push({ text, isFatal: false });
      continue;
    }
    if (entry.optional || !entry.hasInstallScript) continue;
    const part = await findMissingPart(location, entry, platform, tree);
    if (part === null) continue;
    const text = `the package ${name} gets its ${part} from its install script, which does not run: choose a package or version that includes a build for ${target}, or use "build" with a Dockerfile. If the program works without the ${part}, list the package in "optionalDependencies"`;
    // A dependency of a dependency often has a fallback in JavaScript.
    const isDirect = location === `node_modules/${name}` && name in project.manifest.dependencies;
    // Debian's packages or the base may supply a program in place of the download.
    findings.push({ text, isFatal: tree !== null && isDirect && part === 'addon' });
  }
  return findings;
}

/** Returns a finding if the start script needs a package that only developers get. */
export function checkStartPackage({ packages }: NodeProject, program: string): readonly Finding[] {
  const owners = Object.entries(packages).filter(
    ([location, { bin }]) => location && Object.hasOwn(bin, program),
  );
  if (owners.length === 0 || owners.some(([, { dev }]) => !dev)) return [];
  const name = packageNameOf(owners[0]![0]);
  const text = `the command ${program} belongs to ${name}, which is only in "devDependencies": move it to "dependencies", or set "command"`;
  return [{ text, isFatal: true }];
}

/** Returns a sentence that names the scripts that `npm ci` would run. `prepare` mostly installs Git hooks. */
export function warnAboutScripts({ manifest, packages }: NodeProject): string | null {
  const own = installScripts
    .filter((name) => manifest.scripts[name])
    .map((name) => `${name} in package.json`);
  const others = Object.entries(packages)
    .filter(([location, one]) => location !== '' && one.hasInstallScript && !one.dev && !one.optional)
    .map(([location]) => packageNameOf(location));
  const names = [...new Set([...own, ...others])];
  if (names.length === 0) return null;
  return `these install scripts do not run: ${names.join(', ')}. If the program needs their results, use "build" with a Dockerfile`;
}

/**
 * Compares `engines.node` of the project and of its direct dependencies with the image's Node.
 * @param version a whole version, or only its major number
 */
export function checkNodeVersion({ manifest, packages }: NodeProject, version: string): readonly Finding[] {
  const ranges = [
    ['the project', manifest.engines.node] as const,
    ...Object.keys(manifest.dependencies).map(
      (name) => [name, packages[`node_modules/${name}`]?.engines.node] as const,
    ),
  ];
  const unmet = ranges.filter(([, range]) => range !== undefined && isBelow(version, range));
  if (unmet.length === 0) return [];
  const needs = unmet.map(([name, range]) => `${name} needs Node ${range}`).join(', ');
  const text = `${needs}, but the image has ${version}: name a newer base in "from", such as node:lts-slim`;
  return [{ text, isFatal: false }];
}

/** Whether the version is below each alternative of npm's range. Upper limits are not checked. */
function isBelow(version: string, range: string): boolean {
  return range.split('||').every((alternative) => {
    const lowest = /^\s*(?:>=?|[~^=])?\s*v?(\d+(?:\.\d+)*)/.exec(alternative)?.[1];
    const compared = lowest?.split('.').slice(0, version.split('.').length).join('.');
    return compared !== undefined && version.localeCompare(compared, 'en', { numeric: true }) < 0;
  });
}

export function productionPackages({ packages }: NodeProject): readonly (readonly [string, LockEntry])[] {
  return Object.entries(packages).filter(
    ([location, { dev, link }]) => location.includes('node_modules/') && !dev && !link,
  );
}

/** Some versions of npm lock only the build for the computer, if node_modules exists already. */
function findUnlockedBuild(
  { packages }: NodeProject,
  { optionalDependencies }: LockEntry,
  { architecture, libc }: NodePlatform,
): string | undefined {
  const ending = new RegExp(
    `linux${libc === 'musl' ? '(musl)?' : ''}-${cpuOf(architecture)}(-${libc === 'musl' ? 'musl' : '(gnu|glibc)'})?$`,
  );
  const builds = Object.keys(optionalDependencies).filter((name) => ending.test(name));
  const isLocked = (name: string) =>
    Object.keys(packages).some((location) => packageNameOf(location) === name);
  return builds.some(isLocked) ? undefined : builds[0];
}

/** Returns the machine code that only the package's install script would provide. */
async function findMissingPart(
  location: string,
  entry: LockEntry,
  { architecture, libc }: NodePlatform,
  tree: InstalledTree | null,
): Promise<'addon' | 'program' | null> {
  if (tree === null) return downloaders.some((name) => name in entry.dependencies) ? 'addon' : null;
  const directory = `${projectDirectory}/${location}`;
  const places = [
    `${directory}/`,
    ...Object.keys(entry.optionalDependencies).map((name) => `/node_modules/${name}/`),
  ];
  const hasBuild = tree.binaries.some(
    (one) => places.some((place) => one.path.includes(place)) && runsOn(one, architecture, libc),
  );
  if (hasBuild) return null;
  const read = (name: string) => readTextAt(tree.root, `${directory}/${name}`);
  const { scripts } = JSON.parse((await read('package.json'))?.trim() ?? '{}');
  const script = installScripts.map((name) => scripts?.[name]).join(' ');
  if (compilingScript.test(script) || nodeAt(tree.root, `${directory}/binding.gyp`)) return 'addon';
  const files = script.split(' ').flatMap((word) => [word, `${word}.js`]);
  return /download/i.test([script, ...(await Promise.all(files.map(read)))].join()) ? 'program' : null;
}
