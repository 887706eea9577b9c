/** Plans a local cluster, and fills its directory with everything that the nodes need. Starts nothing. */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import { provideOperatorKey } from '../../../runtime/cluster/operator/operator-key.ts';
import { openCache } from '../../base/cache/cache.ts';
import { agentDirectory, type ClusterPlan, pathsOf } from './cluster-plan.ts';
import { newSecret } from './local-secret.ts';
import { placeTree } from './node-programs.ts';
import { placeNodeSystem } from './node-system.ts';
import { readLocalRecipe } from './read-local-recipe.ts';
import { skippedFields } from './skipped-settings.ts';

export interface ClusterOptions
  extends Omit<ClusterPlan, 'recipeName' | 'settings' | 'secret' | 'operatorKey'> {
  readonly recipeFile: string | null;
  /** Default: a new one. */
  readonly secret?: string;
  /** Called with a description of each step, before it begins. */
  readonly onStep?: (text: string) => void;
}

export interface PreparedCluster {
  readonly plan: ClusterPlan;
  /** The fields of the recipe that have no effect. */
  readonly skipped: readonly string[];
}

/** @param running the read-only files of the running version, whose unchanged images are used again */
export async function prepareCluster(
  { recipeFile, onStep, ...options }: ClusterOptions,
  running?: string,
): Promise<PreparedCluster> {
  const cache = openCache();
  const recipe = await readLocalRecipe(cache, recipeFile, options.isApiOnly, onStep);
  const { agent, image, written } = recipe;
  const paths = pathsOf(options.directory);
  for (const directory of [paths.system, paths.hosts, paths.disks, paths.logs])
    mkdirSync(directory, { recursive: true });
  await placeTree(path.join(paths.system, agentDirectory), agent);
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
