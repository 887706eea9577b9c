/** Reads a recipe for local nodes, and provides the agent that they run. */
import path from 'node:path';
import type { Cache } from '../../base/cache/cache.ts';
import { version } from '../../base/checkout.ts';
import { resolveApplication } from '../../builder/application/resolve-application.ts';
import { planImage } from '../../builder/plan/plan.ts';
import { parseRecipe, readRecipe } from '../../builder/recipe/parse.ts';
import { hostArchitecture } from '../../builder/tools/tools.ts';
import { provideAgent } from './agent-bundles.ts';
import { makeNodeContent, type NodeContent } from './node-system.ts';

export type LocalRecipe = Awaited<ReturnType<typeof readLocalRecipe>>;

const emptyRecipe = `{ name: local, architecture: ${hostArchitecture.name}, target: cloud }`;

export async function readLocalRecipe(
  cache: Cache,
  recipeFile: string | null,
  isApiOnly = false,
  onStep?: (text: string) => void,
) {
  const agent = await provideAgent(cache);
  if (recipeFile !== null) onStep?.(`Reading and checking ${recipeFile}.`);
  const parsed =
    recipeFile === null
      ? parseRecipe(emptyRecipe, 'the empty recipe')
      : await resolveApplication(await readRecipe(recipeFile), recipeFile, {
          cache,
          architecture: isApiOnly ? null : hostArchitecture,
          lock: null,
          onStep,
          codeKey: path.basename(agent),
          offline: false,
          environment: process.env,
          warn: (text) => process.stderr.write(`warning: ${text}\n`),
        });
  // Plan for the recipe's own architecture, because its target may exist for no other.
  const image = planImage(parsed, version);
  // The content is made once, so that its warnings appear once.
  let content: Promise<NodeContent> | undefined;
  const makeContent = () =>
    (content ??= makeNodeContent(cache, image, path.dirname(recipeFile ?? '.'), onStep));
  return { written: parsed.written, image, agent, makeContent };
}
