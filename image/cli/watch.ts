/** Connects `trivet up --watch` to the running cluster. */

import { spawnSync } from 'node:child_process';
import { openClusterApi } from '../local/up/cluster-api.ts';
import { contextName, pathsOf } from '../local/up/cluster-plan.ts';
import { controlAt } from '../local/up/control-socket.ts';
import type { SupervisorRequests } from '../local/up/supervisor.ts';
import { type UpdateOptions, updateCluster } from '../local/up/update-cluster.ts';
import { readTriggers } from '../local/up/watch/read-triggers.ts';
import { watchRecipe } from '../local/up/watch/watch-recipe.ts';

/** Reads the recipe. The result watches it, once the cluster runs. @throws BuildError */
export async function prepareWatch(recipeFile: string) {
  const triggers = await readTriggers(recipeFile);
  return async (options: UpdateOptions): Promise<never> => {
    const { plan, ready } = await controlAt<SupervisorRequests>(pathsOf(options.directory).control)(
      'describe',
      null,
    );
    const exec = async (service: string, command: readonly string[]) => {
      const words = ['exec', '--cluster', contextName(plan.name), service, ...command];
      spawnSync(process.execPath, [...process.execArgv, process.argv[1]!, ...words], {
        stdio: ['ignore', 2, 2],
      });
    };
    const api = openClusterApi(plan, { endpoints: ready.endpoints, isOn: () => true });
    const apply = () => updateCluster(options);
    return await watchRecipe({ recipeFile, api, apply, exec, say: options.onStep }, triggers);
  };
}
