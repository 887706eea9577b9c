/** Plans a local cluster, and fills its directory with everything that the nodes need. Starts nothing. */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import { provideOperatorKey } from '../../../runtime/cluster/operator/operator-key.ts';
import { openCache } from '../../base/cache/cache.ts';
import { agentDirectory, type ClusterPlan, pathsOf, replacedSettings } from './cluster-plan.ts';
import { newSecret } from './cluster-record.ts';
import { linkTree } from './node-programs.ts';
import { placeNodeSystem } from './node-system.ts';
import { readLocalRecipe } from './read-local-recipe.ts';

export interface ClusterOptions
  extends Omit<ClusterPlan, 'recipeName' | 'settings' | 'secret' | 'operatorKey'> {
  readonly recipeFile: string | null;
  /** Default: a new one. */
  readonly secret?: string;
  /** Called with a description of each step, before it begins. */
  readonly onStep?: (text: string) => void;
}

/** Fields that only name or package an image. Nobody expects them to change a running cluster. */
const ofBuild = [
  'extends',
  'name',
  'version',
  'architecture',
  'target',
  'debian',
  'formats',
  'keys',
  'strict',
  'edition',
];
const ofAgent = ['cluster', 'node', 'agent', 'addons'];
const ofNodes = ['images', 'manifests', 'registries', 'certificates'];

/** @param running the read-only files of the running version, whose unchanged images are used again */
export async function prepareCluster(
  { recipeFile, onStep, ...options }: ClusterOptions,
  running?: string,
): Promise<{ readonly plan: ClusterPlan; readonly skipped: readonly string[] }> {
  const cache = openCache();
  const recipe = await readLocalRecipe(cache, recipeFile, options.isApiOnly, onStep);
  const { agent, image, written } = recipe;
  const paths = pathsOf(options.directory);
  for (const directory of [paths.system, paths.hosts, paths.disks, paths.logs])
    mkdirSync(directory, { recursive: true });
  await linkTree(path.join(paths.system, agentDirectory), agent);
  if (!options.isApiOnly) {
    if (running === undefined)
      onStep?.('Fetching the nodes’ programs. The first time, this downloads packages from Debian.');
    const content = await recipe.makeContent();
    onStep?.('Unpacking programs and images for the nodes.');
    await placeNodeSystem(paths.system, { cache, content, running });
  }
  if (options.hasSlots)
    await (await import('./slots/pack-version.ts')).packVersion(recipe, paths.firstVersion);
  const settings = parse(image.configuration) as ClusterPlan['settings'];
  const hasOneCopy = !options.isApiOnly && image.enabledAddons.includes('storage');
  return {
    plan: {
      ...options,
      recipeName: recipeFile === null ? null : image.name,
      settings,
      secret: options.secret ?? newSecret(),
      operatorKey: provideOperatorKey(paths.keys).publicKey,
    },
    skipped: [
      ...skippedFields(written, options.isApiOnly, options.hasSlots),
      ...(hasOneCopy ? ['the second copy of replicated volumes'] : []),
    ],
  };
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Any field that is not known to apply counts as skipped, so a new field is never ignored silently.
 * @param written the recipe's fields, without defaults
 */
export function skippedFields(written: Fields, isApiOnly: boolean, hasSlots = false): readonly string[] {
  const applied = [...ofBuild, ...ofAgent, ...(isApiOnly ? [] : ofNodes)];
  const inner = replacedSettings(hasSlots).flatMap((name) => [name, `agent.${name}`]);
  const sections = hasSlots ? ['kernel', 'update'] : ['kernel'];
  const others = Object.keys(written).filter((name) => !sections.includes(name) && !applied.includes(name));
  const ofSections = sections
    .flatMap((section) => Object.keys(written[section] ?? {}).map((name) => `${section}.${name}`))
    .filter((name) => name !== 'update.healthSeconds');
  const candidates = new Set([...others, ...ofSections, ...inner]);
  return [...candidates].filter((name) => isSet(written, name)).sort();
}

function isSet(fields: Fields, name: string): boolean {
  const value = name
    .split('.')
    .reduce<unknown>((parent, key) => (parent as Fields | undefined)?.[key], fields);
  return (
    value !== undefined && value !== null && (typeof value !== 'object' || Object.keys(value).length > 0)
  );
}
