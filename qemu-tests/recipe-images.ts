/** Builds the images of a recipe with the command `trivet`: one image for each of its architectures. */
import path from 'node:path';
import type { ArchitectureName } from '../image/base/architecture.ts';
import { oncePerRun } from '../image/base/cache/testing/once-per-run.ts';
import { readRecipe } from '../image/builder/recipe/parse.ts';
import { type BootImage, openImage } from '../image/local/qemu/machine/image.ts';
import { buildRecipe, readBuildReport } from './trivet-command.ts';

export interface RecipeImage {
  /** The recipe's name, followed by the architecture if the recipe has several, such as `factory-arm64`. */
  readonly name: string;
  readonly recipe: string;
  readonly architecture: ArchitectureName;
  readonly image: BootImage;
  readonly version: string;
}

/** Builds the images of a recipe into out/. */
export async function buildImages(
  recipe: string,
  { isMeasured = false } = {},
): Promise<readonly RecipeImage[]> {
  const { architecture: all } = (await readRecipe(recipe)).recipe;
  const base = path.basename(recipe, '.yaml');
  const images: RecipeImage[] = [];
  for (const architecture of all) {
    const build = () =>
      buildRecipe(recipe, {
        ...(all.length > 1 ? { architecture } : {}),
        isMeasured,
        quiet: true,
      });
    // Scenarios of the same run share the image by this name, and may be running it.
    const file = await (isMeasured
      ? build()
      : oncePerRun(all.length > 1 ? `${recipe} ${architecture}` : recipe, build));
    const { version } = readBuildReport(path.dirname(file));
    const name = all.length > 1 ? `${base}-${architecture}` : base;
    images.push({ name, recipe, architecture, image: openImage(file), version });
  }
  return images;
}
