/**
 * Resolves a recipe together with its application: the objects are rendered and checked, and the images are
 * pulled.
 */

import path from 'node:path';
import { servedKubernetes } from '../../../runtime/base/kubernetes-version.ts';
import { withStandIns } from '../../../runtime/components/manifests/apply/generated/declarations.ts';
import { formsOf } from '../../../runtime/components/manifests/objects/forms.ts';
import { unsetKeptFields } from '../../../runtime/components/manifests/plan/kept-fields.ts';
import { applyDefaults } from '../../../runtime/components/manifests/read/defaults/apply-defaults.ts';
import {
  formatList,
  mergeManifests,
} from '../../../runtime/components/manifests/read/parse/list-manifests.ts';
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { deviceObject } from '../../../runtime/config/devices-schema.ts';
import type { Architecture } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import { contentOf } from '../recipe/file-schema.ts';
import type { LocatedRecipe, ParsedRecipe } from '../recipe/parse.ts';
import { readManifests } from '../recipe/read-manifests.ts';
import { resolveRecipe, withImages } from '../recipe/resolve.ts';
import { type OwnerSecrets, readOwnerSecrets } from '../secrets/owner-secrets.ts';
import {
  requireNoSecrets,
  requireNoSecretsInObjects,
  requireNoSecretsInValue,
} from '../secrets/require-no-secrets.ts';
import type { Composed } from './compose/with-compose.ts';
import { siteOfRecipe } from './consistency/application.ts';
import { checkApplication } from './consistency/check-application.ts';
import type { ApplicationContext } from './context.ts';
import { type PinOptions, pinRecipeImages } from './pin-recipe-images.ts';
import type { PreviousVersion } from './previous/compare-versions.ts';
import { pinsOf, provideImages } from './provide-images.ts';
import { withRecipeSecrets } from './recipe-secrets.ts';
import { askForUndo, withReleaseRules } from './release-rules.ts';
import { checkUnlessPassed } from './remember-check.ts';
import { titleOf } from './render/chart-objects.ts';
import { renderAll } from './render/render.ts';
import { chooseShipped } from './shipped-folders.ts';
import { withVersion } from './with-version.ts';

export interface ApplicationOptions
  extends Pick<ApplicationContext, 'cache' | 'offline' | 'lock' | 'warn' | 'environment' | 'onStep'>,
    Pick<PinOptions, 'packagesOf'> {
  /** Null: pull no images. */
  readonly architecture: Architecture | null;
  /** Identifies the code of the API. With it, objects that this code has accepted are not checked again. */
  readonly codeKey?: string;
  readonly previous?: PreviousVersion | undefined;
  /** The directory of the signing keys, if the recipe's `keys` does not name it. */
  readonly keyDirectory?: string | null | undefined;
  /**
   * Whether the recipe is only read for a comparison. Nobody can correct what a released version has shipped.
   */
  readonly isReleased?: boolean;
}

/** @throws BuildError that names the line of the recipe or of a manifest */
export async function resolveApplication(located: LocatedRecipe, file: string, options: ApplicationOptions) {
  const composed = await composeRecipe(located, file, options);
  const chosen = chooseShipped(composed.located, file, options.warn);
  const resolved = { ...chosen, ...(await resolveRecipe(chosen, file)) };
  const secrets = readOwnerSecrets({ ...options, directory: path.dirname(file), recipe: resolved.recipe });
  const { certificates, registries, strict } = resolved.recipe;
  const faults: string[] = [];
  const fault = strict ? (text: string): void => void faults.push(text) : options.warn;
  const context = { ...options, certificates, registries, fault, directory: path.dirname(file) };
  const devices = Object.entries(resolved.recipe.devices ?? {}).map(([name, device]) => ({
    object: deviceObject(name, device),
    placeOf: () => `${file}, devices.${name}`,
  }));
  const plain = [
    ...composed.manifests,
    ...devices,
    ...(await readManifests(resolved.recipe.manifests, context)),
  ];
  const rendered = await renderAll(resolved, plain, context);
  const { warn } = options;
  const merged = mergeManifests(withRecipeSecrets(mergeManifests(rendered.manifests, warn), resolved), warn);
  const complete = applyDefaults(withVersion(merged, resolved.recipe.version), { warn, fault });
  const manifests = withReleaseRules(complete, resolved.recipe.release, file);
  if (!options.isReleased) await requireNoSecretsInRecipe(secrets, resolved, manifests, file);
  const aboutUndo = askForUndo(complete, located.written);
  if (aboutUndo !== null) warn(aboutUndo);
  const forms = manifests.flatMap(({ object, placeOf }) =>
    formsOf(object).map((form) => ({ object: withStandIns(form), placeOf })),
  );
  for (const { object, placeOf } of manifests)
    for (const field of unsetKeptFields(object))
      fault(
        `${placeOf()}: ${titleOf(object)} does not set the kept field ${field}: correct it, or take it out.`,
      );
  // This check is fast and depends on the whole recipe, so its result is not cached.
  checkApplication(forms, siteOfRecipe(resolved.recipe), context);
  // The API's code is large, so only recipes with objects load it.
  const { addons } = resolved.recipe;
  const check = async (own: typeof context) =>
    (await import('./check-manifests.ts')).checkManifests(forms, own, (name) => !!addons[name]?.enabled);
  if (manifests.length > 0 && options.codeKey !== undefined) {
    const objects = formatList(forms.map(({ object }) => object));
    await checkUnlessPassed(context, [options.codeKey, servedKubernetes, addons, objects], check);
  } else if (manifests.length > 0) await check(context);
  requireNone(faults, file);
  const removals =
    options.previous &&
    (await (
      await import('./previous/compare-versions.ts')
    ).compareWithPrevious(manifests, options.previous, options));
  const images = await provideImages(
    resolved,
    forms,
    { architecture: options.architecture, secrets },
    context,
  );
  requireNone(faults, file);
  // Without an architecture, nothing was pulled or built, so the content is unknown.
  const tagged =
    options.architecture === null
      ? { images, manifests }
      : await pinRecipeImages(resolved.recipe, images, manifests, options);
  return {
    ...withManifests(withImages(resolved, tagged.images), tagged.manifests),
    /** Undefined without a previous version. */
    removals,
    compose: composed.summary,
    /** The entries for the lock file. A list without entries is left out. */
    pins: { ...rendered.pins, ...pinsOf(images) },
  };
}

/** The other fields become the configuration of machines, where the cluster's secret belongs. */
async function requireNoSecretsInRecipe(
  { all, keys }: OwnerSecrets,
  { recipe, placeOf }: LocatedRecipe,
  manifests: readonly ParsedManifest[],
  file: string,
): Promise<void> {
  requireNoSecretsInObjects(all, manifests);
  for (const [index, one] of recipe.files.entries())
    await requireNoSecrets(all, { bytes: contentOf(one) }, `${placeOf('files', index)}: ${one.path}`);
  // `provideImages` searches the results of the images, and the arguments of a build do not ship.
  for (const [field, value] of Object.entries(recipe))
    if (field !== 'images') requireNoSecretsInValue(keys, value, `${file}: ${field}`);
}

function requireNone(faults: readonly string[], file: string): void {
  const advice = `With "strict: false" in ${file}, these faults are only warnings.`;
  if (faults.length > 0) throw new BuildError('recipe', [...faults, advice].join('\n'));
}

/** Replaces the field `compose` by what it implies. Only recipes with this field load its code. */
export async function composeRecipe(
  located: LocatedRecipe,
  file: string,
  options: ApplicationOptions,
): Promise<Composed> {
  const { recipe, written } = located;
  if (recipe.compose === undefined) return { located, manifests: [] };
  const access = await resolveRecipe({ written, recipe: { ...recipe, images: [], files: [] } }, file);
  const { certificates, registries } = access.recipe;
  const directory = path.dirname(file);
  const context = { ...options, certificates, registries, fault: options.warn, directory };
  const { withCompose } = await import('./compose/with-compose.ts');
  return withCompose(located, recipe.compose, { ...options, file }, context);
}

/** Embeds all objects as one text, so that the recipe beside the image needs no other file. */
function withManifests({ recipe, written }: ParsedRecipe, found: readonly ParsedManifest[]): ParsedRecipe {
  const {
    manifests: _manifests,
    charts: _charts,
    kustomize: _kustomize,
    pullImages: _pull,
    release: _release,
    secrets: _secrets,
    devices: _devices,
    ship: _ship,
    ...rest
  } = written;
  const manifests = found.length === 0 ? [] : [{ content: formatList(found.map(({ object }) => object)) }];
  return {
    recipe: {
      ...recipe,
      manifests,
      charts: [],
      kustomize: [],
      release: undefined,
      secrets: undefined,
      devices: undefined,
    },
    written: { ...rest, ...(found.length > 0 && { manifests }) },
  };
}
