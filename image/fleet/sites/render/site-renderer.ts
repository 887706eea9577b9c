/** Renders and checks the configurations of a fleet's sites. Work that sites share is done once. */

import { hash } from 'node:crypto';
import path from 'node:path';
import { withStandIns } from '../../../../runtime/components/manifests/apply/generated/declarations.ts';
import { ownValuesSecret } from '../../../../runtime/components/manifests/apply/generated/own-values.ts';
import { formsOf } from '../../../../runtime/components/manifests/objects/forms.ts';
import { applyDefaults } from '../../../../runtime/components/manifests/read/defaults/apply-defaults.ts';
import { mergeManifests } from '../../../../runtime/components/manifests/read/parse/list-manifests.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { addonsSchema } from '../../../../runtime/config/addons/schema.ts';
import { YamlFaultsError } from '../../../../runtime/config/yaml-faults.ts';
import { booleanAt, stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { Semaphore } from '../../../../runtime/kubernetes/node/pods/semaphore.ts';
import { BuildError } from '../../../base/build-error.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { siteOf } from '../../../builder/application/compose/needed-addons.ts';
import type { Site } from '../../../builder/application/consistency/application.ts';
import { checkApplication } from '../../../builder/application/consistency/check-application.ts';
import type { DryApi } from '../../../builder/application/dry-api.ts';
import { withRecipeSecrets } from '../../../builder/application/recipe-secrets.ts';
import { missingNamespaces } from '../../../builder/application/render/chart-objects.ts';
import { withVersion } from '../../../builder/application/with-version.ts';
import { type OwnerSecrets, readOwnerSecrets } from '../../../builder/secrets/owner-secrets.ts';
import {
  requireNoSecretsInObjects,
  requireNoSecretsInValue,
} from '../../../builder/secrets/require-no-secrets.ts';
import type { Fleet, SiteEntry } from '../fleet-directory.ts';
import type { ImageOptions } from '../images/fleet-images.ts';
import { type Content, foldersOf, mergeSettings, planConfiguration } from '../plan-configuration.ts';
import { type Folder, readFolders } from '../read-folders.ts';
import { choiceOf } from './annotations.ts';
import { networkSecretOf } from './network-secret.ts';
import { layerObjects, withoutAnnotation } from './patch-objects.ts';
import { applicationFor } from './read-application.ts';
import { type RenderContext, Renderings } from './renderings.ts';
import { type ImageWishes, requireArchitectures, SiteImages } from './site-images.ts';
import { hasPlaceholders, mergeValues, nestValues, type Scope, substitute } from './substitute.ts';

/** @param sites only their folders are read. @throws BuildError, YamlFaultsError */
export async function openRenderer(
  fleet: Fleet,
  context: RenderContext & ImageOptions,
  sites = fleet.sites,
): Promise<SiteRenderer> {
  const told = new Set<string>();
  const warn = (text: string): void => void (told.has(text) || (told.add(text) && context.warn(text)));
  const used = new Set(['all', ...sites.flatMap(foldersOf)]);
  const folders = await readFolders({ ...context, warn }, (name) => sites === fleet.sites || used.has(name));
  const byLowerCase = new Map([...folders.keys()].map((name) => [name.toLowerCase(), name]));
  for (const name of folders.keys())
    if (!used.has(name)) warn(`${path.join(context.directory, name)} matches no site in fleet.json.`);
  for (const name of used)
    if (!folders.has(name) && byLowerCase.has(name.toLowerCase()))
      warn(
        `Sites that would match ${name} do not get ${byLowerCase.get(name.toLowerCase())}, because case matters.`,
      );
  return new SiteRenderer(fleet, folders, { ...context, warn });
}

export class SiteRenderer implements Disposable {
  readonly images: SiteImages;
  readonly #fleet: Fleet;
  readonly #folders: ReadonlyMap<string, Folder>;
  readonly #context: RenderContext;
  readonly #renderings: Renderings;
  readonly #secrets: OwnerSecrets;
  /** The served version of Kubernetes is global, so sites take turns. */
  readonly #turns = new Semaphore(1);
  /** By the version of Kubernetes. */
  #dryApi: Promise<DryApi | null> | undefined;
  /** Hashes of the objects, and of the whole applications, that have been checked. */
  readonly #checked = new Set<string>();
  readonly #searched = new WeakSet<Manifest>();

  constructor(fleet: Fleet, folders: ReadonlyMap<string, Folder>, context: RenderContext & ImageOptions) {
    this.#fleet = fleet;
    this.#folders = folders;
    this.#context = context;
    this.#secrets = readOwnerSecrets(context);
    const usual = { offline: false, lock: null, certificates: [], registries: [] };
    const complete = { ...context, ...usual, cache: openCache(context.environment) };
    this.images = new SiteImages(complete, this.#secrets);
    this.#renderings = new Renderings(complete);
  }

  /** Gives the same result each time. Rejects with a `BuildError` that names the site. */
  contentOf(site: SiteEntry): Promise<Content> {
    return this.#turns.take(async () => {
      try {
        return await this.#render(site);
      } catch (error) {
        if (!(error instanceof BuildError || error instanceof YamlFaultsError)) throw error;
        throw new BuildError('recipe', `The site ${site.name}: ${error.message}`);
      }
    });
  }

  [Symbol.dispose](): void {
    this.#renderings[Symbol.dispose]();
  }

  async #render(site: SiteEntry): Promise<Content> {
    const folders = foldersOf(site).flatMap((name) => this.#folders.get(name) ?? []);
    const own = this.#folders.get(`sites/${site.name}`);
    const shared = folders.filter((one) => one !== own).map(({ values }) => values);
    const values = mergeValues([...shared, ...nestValues(site.values ?? {}), own?.values ?? {}]);
    const scope = { site: { name: site.name }, labels: site.labels, values };
    const settings = mergeSettings(folders.map(({ settingsFor }) => settingsFor(scope)));
    const applications = folders.map(({ application }) => application && applicationFor(application, scope));
    const compose = applications.findLast((one) => one?.compose)?.compose;
    const wishes = wishesOf(applications);
    const { manifests: composed = [], wanted = [] } = compose
      ? await this.#renderings.ofCompose(compose, { site: composeSiteOf(settings), wishes }, this.images)
      : {};
    const written = await this.#objectsOf(folders, { applications, composed }, scope);
    const version = applications.findLast((one) => one?.version)?.version;
    const merged = mergeManifests(
      applyDefaults(withVersion(written, version), { warn: this.#context.warn, fault: refuse }),
      () => {},
    );
    const { manifests: objects, images } = await this.images.pin(merged, wishes, wanted);
    const content = planConfiguration(site, settings, objects, this.#fleet.readers);
    await this.#check(objects, site, settings);
    return { ...content, ...(images.length > 0 && { images }) };
  }

  async #objectsOf(
    folders: readonly Folder[],
    { applications, composed }: Listed,
    scope: Scope,
  ): Promise<readonly ParsedManifest[]> {
    const own: ParsedManifest[] = [];
    for (const [index, { manifests }] of folders.entries()) {
      for (const { folder, place } of applications[index]?.kustomize ?? [])
        own.push(...(await this.#renderings.ofKustomization(folder, place)));
      own.push(...manifests);
    }
    const network = networkSecretOf(
      folders.flatMap((one) => one.network ?? []),
      scope,
      this.#fleet,
    );
    const filled = [...composed, ...network, ...own.map((one) => this.#withValues(one, scope))];
    const lines = applications.flatMap((one) => one?.secrets ?? []);
    const secrets = lines.map(({ secret }) => secret);
    const listed = applications.flatMap((one) => one?.charts ?? []);
    const charts = new Map(listed.map((one) => [`${one.chart.namespace}/${one.chart.name}`, one]));
    const releases = [...charts.values()].map((one) => ({ ...one, secrets }));
    const ofCharts = await this.#renderings.ofCharts(releases, filled);
    const all = [
      ...missingNamespaces(
        listed.map(({ chart }) => chart),
        ofCharts,
      ),
      ...ofCharts,
      ...filled,
      ...secretOfValues(applications.flatMap((one) => one?.recipeValues ?? [])),
    ];
    const api = all.length > 0 ? await this.#api() : null;
    const layered = layerObjects(all, (object, patch) => {
      if (api !== null) return api.patch(object, patch);
      throw new BuildError('offline', 'patches need the API’s schemas: run the command once with a network.');
    });
    if (lines.length === 0) return layered;
    return withRecipeSecrets(layered, { recipe: { secrets }, placeOf: (_, index) => lines[index]!.place });
  }

  #withValues(one: ParsedManifest, scope: Scope): ParsedManifest {
    const { object, placeOf } = one;
    const choice = choiceOf(one, 'trivet/values') ?? (choiceOf(one, 'trivet/patch') && 'true');
    if (choice === 'true')
      return { placeOf, object: substitute(withoutAnnotation(object, 'trivet/values'), scope, placeOf) };
    if (choice === undefined && !this.#searched.has(object) && hasPlaceholders(object))
      this.#context.warn(
        `${placeOf()}: its placeholders stay as they are. Add the annotation trivet/values: "true", or "false".`,
      );
    this.#searched.add(object);
    return one;
  }

  async #check(
    objects: readonly ParsedManifest[],
    site: SiteEntry,
    settings: Content['settings'],
  ): Promise<void> {
    const keys = objects.map(({ object }) => hash('sha256', JSON.stringify(object), 'base64'));
    const isFresh = (key: string): boolean => !this.#checked.has(key) && Boolean(this.#checked.add(key));
    const fresh = new Set(objects.filter((_, index) => isFresh(keys[index]!)));
    requireNoSecretsInObjects(this.#secrets.all, fresh);
    requireNoSecretsInValue(this.#secrets.all, settings, 'its settings.yaml');
    // Known objects can lack something in another combination.
    const addons = Object.entries(settings).filter(([name]) => name.startsWith('addons.'));
    if (!isFresh(hash('sha256', JSON.stringify([keys, addons]), 'base64'))) return;
    const forms = objects.flatMap((one) =>
      formsOf(one.object).map((form) => ({ ...one, object: withStandIns(form), isChecked: !fresh.has(one) })),
    );
    const { warn, fault } = this.#context;
    const reports = { warn, fault: (text: string) => fault(`The site ${site.name}: ${text}`) };
    checkApplication(forms, describeSite(settings), reports);
    if (fresh.size === 0) return;
    const context = { ...reports, api: await this.#api() };
    await (await import('../../../builder/application/check-manifests.ts')).checkManifests(forms, context);
  }

  /** The API's code is large, so only fleets with objects load it. */
  async #api(): Promise<DryApi | null> {
    const { openApi } = await import('../../../builder/application/check-manifests.ts');
    this.#dryApi ??= openApi(this.#context);
    return await this.#dryApi;
  }
}

interface Listed {
  /** One for each folder. */
  readonly applications: readonly (ReturnType<typeof applicationFor> | null)[];
  readonly composed: readonly ParsedManifest[];
}

/** A site gets only the listed values, because the files of shared folders can have other sites' secrets. */
function secretOfValues(
  listed: ReturnType<typeof applicationFor>['recipeValues'],
): readonly ParsedManifest[] {
  const stringData = Object.fromEntries(listed.map(({ name, text }) => [name, text]));
  const object = { apiVersion: 'v1', kind: 'Secret', metadata: ownValuesSecret, stringData };
  return listed.slice(0, 1).map(({ place }) => ({ object, placeOf: () => place }));
}

/** Later folders override the fields, and the images with the same `reference`. */
function wishesOf(applications: Listed['applications']): ImageWishes {
  const all = applications.filter((one) => one !== null);
  const architectures = all.findLast((one) => one.architecture)?.architecture?.toSorted();
  const images = new Map(all.flatMap((one) => one.images).map((one) => [one.image.reference, one]));
  return {
    architectures,
    pullImages: all.findLast((one) => one.pullImages !== undefined)?.pullImages,
    listed: [...images.values()].map((one) => ({
      ...one,
      architectures: requireArchitectures(architectures, one.place),
    })),
    file: all.at(-1)?.file ?? '',
  };
}

function composeSiteOf(settings: Content['settings']) {
  const addons = Object.entries(settings).flatMap(([key, value]) =>
    key.startsWith('addons.') ? [[key.slice('addons.'.length), value]] : [],
  );
  const address = stringAt(settings, 'cluster.address') || undefined;
  const timeZone = stringAt(settings, 'node.timeZone') || undefined;
  return { ...siteOf(addonsSchema.parse(Object.fromEntries(addons)), address, false), timeZone };
}

/** The site's image can have further objects and addons, so only an addon that the fleet disables is off. */
function describeSite(settings: Content['settings']): Site {
  return {
    isPartial: true,
    isOff: (name) => booleanAt(settings, `addons.${name}`, 'enabled') === false,
  };
}

function refuse(text: string): never {
  throw new BuildError('recipe', text);
}
