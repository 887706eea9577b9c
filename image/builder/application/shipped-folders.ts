/**
 * Applies the rules of `secrets/` to the folders and files that a recipe names: it refuses links that lead
 * out of the project and private keys that `ship` does not allow, and says which logins are left out.
 */
import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { filterOf, patternFor } from '../containers/node/ignore-patterns.ts';
import { findLeftOut, projectFilter, withoutOwnFiles } from '../containers/node/project-files.ts';
import { folderFilter } from '../containers/read-folder.ts';
import type { NodeSource, RecipeImage } from '../recipe/images-schema.ts';
import type { LocatedRecipe } from '../recipe/parse.ts';
import { isVariablesFile, privateKindOf } from '../secrets/private-files.ts';
import { isInside, Project } from '../secrets/project.ts';
import { surveyFolder } from '../secrets/survey-folder.ts';

interface Shipping extends Pick<LocatedRecipe, 'placeOf'> {
  readonly recipe: Readonly<Pick<LocatedRecipe['recipe'], 'files' | 'images'> & { ship: readonly string[] }>;
}

interface Context {
  readonly project: Project;
  readonly file: string;
  readonly warn: (text: string) => void;
  readonly refuse: (text: string | null) => void;
}

/** Returns the recipe with the patterns that its folders need. @throws BuildError with all faults */
export function chooseShipped<Located extends Shipping>(
  located: Located,
  file: string,
  warn: (text: string) => void,
): Located {
  const { recipe, placeOf } = located;
  const directory = path.resolve(path.dirname(file));
  const project = new Project(directory, recipe.ship);
  const faults = project.named
    .filter((one) => !existsSync(one))
    .map((one) => `${file}: ship: there is no ${one}. Correct the path, which is relative to the recipe.`);
  const at = (place: string): Context => ({
    project,
    file,
    warn: (text) => warn(`${place}: ${text}`),
    refuse: (text) => void (text !== null && faults.push(`${place}: ${text}.`)),
  });
  // A path that leaves the recipe's folder by itself says so, unlike a link.
  const checkLinks = (sources: readonly (string | undefined)[], { refuse }: Context): void => {
    for (const source of sources.flatMap((one) => (one === undefined ? [] : path.resolve(directory, one))))
      if (isInside(source, directory)) refuse(project.findOutside(source));
  };
  for (const [index, { source }] of recipe.files.entries()) checkLinks([source], at(placeOf('files', index)));
  const images = recipe.images.map((image, index): RecipeImage => {
    const { node, folders, files = [], build } = image;
    const context = at(placeOf('images', index));
    const unpinned = [node ?? [], folders ?? []].flat().filter(({ digest }) => digest === undefined);
    checkLinks([build?.context, ...[...unpinned, ...files].map(({ source }) => source)], context);
    return {
      ...image,
      ...(node && { node: withPatterns(node, true, context) }),
      ...(folders && { folders: folders.map((one) => withPatterns(one, false, context)) }),
    };
  });
  if (faults.length > 0) throw new BuildError('recipe', faults.join('\n'));
  return { ...located, recipe: { ...recipe, images } };
}

/** A digest names the whole content, so a rebuild needs no `ship`. */
function withPatterns<Source extends NodeSource>(given: Source, isNode: boolean, context: Context): Source {
  if (given.digest !== undefined) return given;
  const { project, file } = context;
  const folder = path.resolve(path.dirname(file), given.source);
  const named = project.named
    .filter((one) => one !== folder && isInside(one, folder) && existsSync(one))
    .filter(
      (one) =>
        !statSync(one).isDirectory() || privateKindOf(one) !== null || path.basename(one) === 'node_modules',
    )
    .map((one) => `!${patternFor(path.relative(folder, one))}`);
  // `resolveRecipe` leaves the recipe out of a Node project.
  const source = isNode ? given : withoutOwnFiles(given, path.dirname(file), [path.basename(file)]);
  const exclude = [...(source.exclude ?? []), ...named];
  const { visits, keeps } = isNode ? projectFilter(folder, exclude) : folderFilter(folder, exclude);
  const { key } = surveyFolder(folder, visits);
  const shipped = key.filter((one) => keeps(path.relative(folder, one)));
  context.refuse(project.findKeys(shipped, `Leave that out with "${isNode ? '.dockerignore' : 'exclude'}"`));
  const { variables, packages } = isNode
    ? findLeftOut(folder, exclude)
    : {
        variables: surveyFolder(folder, filterOf(exclude).visits).login.filter(isVariablesFile),
        packages: [],
      };
  const left = variables.filter((one) => !project.named.includes(one));
  if (left.length > 0) context.warn(project.describeLeftOut(left));
  if (packages.length > 0) context.warn(project.describeLeftOutPackages(packages));
  return exclude.length > 0 ? { ...source, exclude } : source;
}
