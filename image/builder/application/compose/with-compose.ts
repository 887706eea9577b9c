/** Adds to a recipe what its field `compose` implies: objects, images and addons. */
import path from 'node:path';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { addonsSchema, expandNames } from '../../../../runtime/config/addons/schema.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { Architecture } from '../../../base/architecture.ts';
import type { RecipeCompose } from '../../recipe/compose-schema.ts';
import type { RecipeImage } from '../../recipe/images-schema.ts';
import type { LocatedRecipe } from '../../recipe/parse.ts';
import { siteOfRecipe } from '../consistency/application.ts';
import type { ApplicationContext } from '../context.ts';
import type { ComposeSummary } from './convert/summary.ts';
import { neededAddons, siteOf } from './needed-addons.ts';
import { RecipeImages } from './recipe-images.ts';
import { type ComposeInputs, renderCompose } from './render-compose.ts';

export interface Composed {
  readonly located: LocatedRecipe;
  readonly manifests: readonly ParsedManifest[];
  readonly summary?: ComposeSummary;
  readonly inputs?: ComposeInputs;
  /** The recipe's images as a recipe would name them, without the archives of builds. */
  readonly unbuilt?: RecipeImage[];
}

export async function withCompose(
  located: LocatedRecipe,
  compose: RecipeCompose,
  { file, architecture }: { readonly file: string; readonly architecture: Architecture | null },
  context: ApplicationContext,
): Promise<Composed> {
  const { recipe } = located;
  const { directory, environment, warn } = context;
  const place = `${file}: compose`;
  const images = new RecipeImages(located, architecture, context);
  const { manifests, summary, inputs } = await renderCompose({
    compose,
    place,
    directory,
    name: recipe.name,
    site: {
      ...siteOf(recipe.addons, recipe.cluster?.address, true),
      // A Linux host has its own drivers, and a folder of sources may be any driver.
      lacksNvidiaDriver:
        recipe.target !== 'linux' &&
        !recipe.kernel.drivers.some((one) => typeof one !== 'string' || one.startsWith('nvidia-')),
      timeZone: recipe.node?.timeZone,
      hasOnlyProject:
        [recipe.manifests, recipe.charts, recipe.kustomize].every(({ length }) => length === 0) &&
        !siteOfRecipe(recipe).isPartial,
    },
    images,
    shell: environment,
    privatePaths: [path.basename(file), 'out', recipe.keys ?? []]
      .flat()
      .map((one) => path.resolve(directory, one)),
    ship: recipe.ship,
    warn,
  });
  images.addTools(manifests, place);
  const { compose: _, ...written } = located.written;
  const named = objectAt(expandNames(written.addons ?? {}));
  const needed = Object.entries(neededAddons(manifests)).map(([name, settings]) => [
    name,
    named[name] === false ? false : { ...settings, ...objectAt(named[name]) },
  ]);
  const addons = { ...named, ...Object.fromEntries(needed) };
  return {
    manifests,
    summary,
    inputs,
    unbuilt: images.entries.map(({ image, unbuilt = image }) => unbuilt),
    located: {
      ...located,
      recipe: {
        ...recipe,
        compose: undefined,
        addons: addonsSchema.parse(addons),
        images: images.entries.map(({ image }) => image),
      },
      written: { ...written, addons },
      placeOf: (field, index) =>
        field === 'images' ? images.entries[index]!.place : located.placeOf(field, index),
    },
  };
}
