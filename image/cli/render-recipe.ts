/** `trivet recipe render`: prints the objects of a recipe's application. */
import path from 'node:path';
import { stringify } from 'yaml';
import { formatList } from '../../runtime/components/manifests/read/parse/list-manifests.ts';
import { architectureOf } from '../base/architecture.ts';
import { openCache } from '../base/cache/cache.ts';
import { composeRecipe, resolveApplication } from '../builder/application/resolve-application.ts';
import { type LocatedRecipe, readRecipe } from '../builder/recipe/parse.ts';
import { readManifests } from '../builder/recipe/read-manifests.ts';
import { formatObjects } from '../fleet/sites/publish/format-configuration.ts';

export async function renderRecipe(file: string, showsSecrets: boolean): Promise<void> {
  const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`);
  const options = { cache: openCache(), offline: false, environment: process.env, lock: null, warn };
  const given = await readRecipe(file);
  // The objects of a Compose file depend on its images, so these are pulled or built.
  const architecture = architectureOf(given.recipe.architecture[0]!);
  const {
    manifests: composed,
    unbuilt,
    located: built,
  } = await composeRecipe(given, file, { ...options, architecture });
  const located = { ...built, recipe: { ...built.recipe, images: unbuilt ?? built.recipe.images } };
  const inline = composed.length > 0 ? [{ content: formatList(composed.map(({ object }) => object)) }] : [];
  // The rules stay in the recipe, and a second set of them would be refused.
  const recipe = {
    ...located.recipe,
    release: undefined,
    manifests: [...inline, ...located.recipe.manifests],
  };
  const resolved = await resolveApplication({ ...located, recipe }, file, { ...options, architecture: null });
  const directory = path.dirname(file);
  const manifests = await readManifests(resolved.recipe.manifests, { directory, warn, fault: warn });
  const heading = composed.length > 0 ? describeImplied(located, given, directory) : '';
  process.stdout.write(
    heading +
      formatObjects(
        manifests.map(({ object }) => object),
        showsSecrets,
      ),
  );
}

/** The arguments of a build may be secrets. */
function describeImplied(
  { recipe, written }: LocatedRecipe,
  given: LocatedRecipe,
  directory: string,
): string {
  const images = recipe.images.slice(given.recipe.images.length);
  const text = stringify({ addons: written.addons, images }, (key, value) => {
    if (key === 'args') return Object.keys(value).length > 0 ? '(as in the Compose file)' : undefined;
    return key === 'source' || key === 'context' ? path.relative(directory, value) || '.' : value;
  });
  return `To use these objects instead of "compose", add this to the recipe:\n${text}`.replace(
    /^(?=.)/gm,
    '# ',
  );
}
