/** Reads the folders `all`, `labels/KEY=VALUE` and `sites/NAME` of a fleet's directory. */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import {
  isHidden,
  isManifestFile,
  mergeManifests,
  parseTexts,
} from '../../../runtime/components/manifests/read/parse/list-manifests.ts';
import {
  type ParsedManifest,
  parseManifests,
} from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { Settings } from '../../../runtime/config/cluster-settings.ts';
import { listAt, stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../base/build-error.ts';
import { formerFolder } from './keys/key-files.ts';
import { settingsTemplate } from './read-settings.ts';
import { choiceOf } from './render/annotations.ts';
import { type Application, readApplication } from './render/read-application.ts';
import { type FleetFile, readFleetFile, valuesIn } from './render/read-file.ts';
import type { RenderContext } from './render/renderings.ts';
import { hasPlaceholders, mergeValues, type Scope, type Values } from './render/substitute.ts';
import { ageKeys, type OpenDataKey } from './sops/age-keys.ts';

export interface Folder {
  /** @throws BuildError, YamlFaultsError */
  readonly settingsFor: (scope: Scope) => Settings;
  readonly values: Values;
  readonly application: Application | null;
  readonly network: FleetFile | null;
  /** Patches come last. */
  readonly manifests: readonly ParsedManifest[];
}

/** These folders are for what the sites' folders refer to, and for replaced keys. */
const otherFolders = ['charts', 'bases', 'compose', formerFolder];
const toolFile = /(^|\/)(Chart\.yaml|kustomization\.ya?ml|Kustomization)$/;

/** Returns the folders by their paths in the directory. @throws BuildError, YamlFaultsError */
export async function readFolders(
  { directory, warn, environment }: RenderContext,
  isWanted: (name: string) => boolean,
): Promise<ReadonlyMap<string, Folder>> {
  const foldersIn = (parent: string): readonly string[] => {
    const place = path.join(directory, parent);
    const names = (existsSync(place) ? readdirSync(place) : []).filter((name) => !isHidden(name));
    for (const name of names) requireTarget(path.join(place, name));
    const found = names.filter((name) => statSync(path.join(place, name)).isDirectory());
    for (const name of names.filter((one) => /\.ya?ml$/i.test(one)))
      warn(`${path.join(place, name)} is for no site: move it into all, labels/KEY=VALUE or sites/NAME.`);
    return found.map((name) => path.posix.join(parent, name));
  };
  const names = foldersIn('').flatMap((name) =>
    name === 'labels' || name === 'sites' ? foldersIn(name) : name,
  );
  const [folders, openKey] = [new Map<string, Folder>(), ageKeys(environment)];
  for (const name of names.filter((one) => !otherFolders.includes(one) && isWanted(one.normalize()))) {
    const place = path.join(directory, name);
    // Some file systems store letters with accents in another form than `fleet.json`.
    if (name === 'all' || name.includes('/'))
      folders.set(name.normalize(), await readFolder(place, openKey, warn));
    else warn(`${place} is not read: the folders are all, labels/KEY=VALUE and sites/NAME.`);
  }
  return folders;
}

async function readFolder(
  directory: string,
  openKey: OpenDataKey,
  warn: (text: string) => void,
): Promise<Folder> {
  const names = (await readdir(directory, { recursive: true }))
    .map((name) => name.replaceAll(path.sep, '/'))
    .filter((name) => !isHidden(name))
    .sort();
  const isBelow = (name: string, tool: string) => name.startsWith(`${path.posix.dirname(tool)}/`);
  const tools = names.filter((name) => toolFile.test(name));
  const files: (FleetFile & { readonly role: ReturnType<typeof roleOf> })[] = [];
  for (const name of names.filter((one) => !tools.some((tool) => isBelow(one, tool)))) {
    const place = path.join(directory, name);
    requireTarget(place);
    if (toolFile.test(name))
      refuse(
        `${place} needs a folder of its own: move its files into one, and name that in application.yaml.`,
      );
    if (/\.ya?ml\.(txt|enc|sops)$/i.test(name)) warn(`${place} is not read: its name must end in .yaml.`);
    const file = isManifestFile(name.toLowerCase()) && (await readFleetFile(place, openKey));
    if (file) files.push({ ...file, role: roleOf(name, file) });
  }
  const [settings, listing, network = null] = ['settings', 'application', 'network'].map((wanted) => {
    const [first, second] = files.filter(({ role }) => role === wanted);
    return second ? refuse(`${first?.name} and ${second.name} must be one file: merge them.`) : first;
  });
  const application = listing ? await readApplication(listing, openKey) : null;
  for (const tool of tools.filter((one) => !tools.some((other) => other !== one && isBelow(one, other))))
    requireListed(directory, tool, application);
  const own = files.filter(({ name }) => !application?.valuesFiles.includes(path.resolve(name)));
  return {
    settingsFor: settings ? settingsTemplate(settings.text, settings.name) : () => ({}),
    values: mergeValues(own.filter(({ role }) => role === 'values').map((file) => valuesIn(file))),
    application,
    network,
    manifests: manifestsIn(
      own.filter(({ role }) => role === 'manifests'),
      warn,
    ),
  };
}

/** A link's folder may be missing only on this computer, and sites would delete its objects. */
function requireTarget(place: string): void {
  if (!existsSync(place)) refuse(`${place} is a link to nothing: get its files, or delete the link.`);
}

function roleOf(name: string, file: FleetFile) {
  if (/^settings\.\w+$/i.test(name)) return 'settings';
  const single = (['application', 'network'] as const).find(
    (one) => name.toLowerCase().replace(/\.\w+$/, '') === one,
  );
  const role = single ?? (/^values\.[^/]+$/i.test(name) && 'values');
  if (!role || (single && file.documents.length === 0)) return 'manifests';
  // A manifest can have one of these names too.
  const { apiVersion, kind } = valuesIn(file, true);
  return apiVersion && kind ? 'manifests' : role;
}

/** A kustomization that is not listed may be the base of a listed one. */
function requireListed(directory: string, tool: string, application: Application | null): void {
  const folder = path.posix.dirname(tool);
  const isChart = tool.endsWith('Chart.yaml');
  const isListed = isChart
    ? listAt(application?.fields, 'charts')
        .map((one) => stringAt(one, 'chart'))
        .some(
          (one) => hasPlaceholders(one) || path.resolve(directory, one) === path.resolve(directory, folder),
        )
    : listAt(application?.fields, 'kustomize').length > 0;
  const line = isChart ? `charts: [{ name: NAME, chart: ${folder} }]` : `kustomize: [${folder}]`;
  if (!isListed)
    refuse(
      `${path.join(directory, tool)} is not used: write "${line}" into ${path.join(directory, 'application.yaml')}.`,
    );
}

function manifestsIn(files: readonly FleetFile[], warn: (text: string) => void): readonly ParsedManifest[] {
  const plain = parseTexts(
    files.map((file) => (file.isEncrypted ? { ...file, text: '' } : file)),
    warn,
  );
  const all = files.flatMap(({ name, documents, isEncrypted }, index) => {
    const found = isEncrypted ? documents.flatMap((one) => parseManifests(one, { name })) : plain[index]!;
    return found.length > 0
      ? found
      : refuse(
          `${name} has no objects, so an update deletes those that it had: write the file again, or delete it.`,
        );
  });
  const { patches = [], whole = [] } = Object.groupBy(all, (one) =>
    choiceOf(one, 'trivet/patch') ? 'patches' : 'whole',
  );
  return [...mergeManifests(whole, refuse), ...patches];
}

function refuse(text: string): never {
  throw new BuildError('recipe', text);
}
