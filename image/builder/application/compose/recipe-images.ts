/** Finds or adds the image for each service of a Compose project, in a recipe or in a fleet. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { objectName, shortHash } from '../../../../runtime/kubernetes/api/compose-names.ts';
import {
  completeName,
  isReference,
  nameWithDigest,
  parseReference,
} from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { type Architecture, type ArchitectureName, architectureOf } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type InspectedImage, inspectImage, inspectLayout } from '../../containers/inspect-image.ts';
import { withoutOwnFiles } from '../../containers/node/project-files.ts';
import { openLayout } from '../../containers/oci-layout.ts';
import {
  type BuildSource,
  imageSchema,
  localReference,
  type RecipeImage,
} from '../../recipe/images-schema.ts';
import type { LocatedRecipe } from '../../recipe/parse.ts';
import { isInside, Project } from '../../secrets/project.ts';
import { type ApplicationContext, atPlace } from '../context.ts';
import { provideBuilt, withBase } from '../provide-own-image.ts';
import { pullImage } from '../pull-image.ts';
import { contextsOf } from './build-links.ts';
import type { Conversion } from './convert/conversion.ts';
import { reportIgnored } from './convert/other-keys.ts';
import { contentName } from './convert/shipped.ts';
import { withImageSettings, withoutAccountNames } from './image-settings.ts';
import type { ComposeBuild, ComposeService } from './load/model.ts';
import { kindOf } from './local-files.ts';
import type { ImageSupply } from './render-compose.ts';

const tools = { name: 'compose-tools', debian: ['busybox-static'], command: ['/usr/bin/busybox'] };

interface Entry {
  image: RecipeImage;
  readonly place: string;
  /** The service whose `build` this is. */
  readonly key?: string | undefined;
  /** The inputs that the engine has got. */
  built?: BuildSource;
  /** The name of an equal image, which the engine has built instead. */
  builtAs?: string;
  /** The image before its build. */
  unbuilt?: RecipeImage;
}

/** The fields of a recipe, or of a fleet's `application.yaml`, that decide about images. */
interface ImageFields extends Pick<LocatedRecipe, 'placeOf'> {
  readonly recipe: {
    readonly images: readonly RecipeImage[];
    readonly architecture: readonly ArchitectureName[];
    readonly ship: readonly string[];
  };
  readonly written: { readonly pullImages?: unknown };
}

/** A fleet makes its images itself, because its sites and its checkouts share them. */
export interface ImageInspector {
  /** Whether the image exists already, so that it is not pulled. */
  readonly has: (name: string) => boolean;
  /** Returns null if the sites pull the image. */
  readonly inspect: (
    name: string,
    image: RecipeImage | undefined,
    place: string,
  ) => Promise<InspectedImage | null>;
}

export class RecipeImages implements ImageSupply {
  readonly toolsImage = localReference(tools.name);
  readonly inlineBytes: number;
  /** The recipe's own images come first. */
  readonly entries: Entry[];
  readonly #located: ImageFields;
  readonly #inspector: ImageInspector | undefined;
  readonly #architecture: Architecture | null;
  readonly #context: ApplicationContext;

  constructor(
    located: ImageFields,
    architecture: Architecture | null,
    context: ApplicationContext,
    ofFleet?: { readonly inspector: ImageInspector; readonly inlineBytes: number },
  ) {
    // The manifests of an image should stay below 1 MB (docs/manifests.md).
    this.inlineBytes = ofFleet?.inlineBytes ?? 512 * 1024;
    this.#inspector = ofFleet?.inspector;
    this.entries = located.recipe.images.map((image, index) => ({
      image,
      place: located.placeOf('images', index),
    }));
    this.#located = located;
    this.#architecture = architecture;
    this.#context = context;
  }

  async ofService(conversion: Conversion, key: string, given: ComposeService): Promise<ComposeService> {
    let service = given;
    const at = ['services', key];
    const name = service.image ?? localReference(objectName(key));
    if (!isReference(name)) {
      conversion.refuse(
        [...at, 'image'],
        'this is not the name of an image. Write it like registry.example.com/shop:2.1.',
      );
      return service;
    }
    this.#checkPlatform(conversion, key, service);
    const reference = completeName(name);
    const entry = this.#entryFor(conversion, key);
    if (entry?.image.user) service = { user: entry.image.user, ...service };
    if (entry?.image.node) {
      const node = withoutOwnFiles(entry.image.node, this.#context.directory, privateFiles(conversion));
      entry.image = { ...entry.image, node };
      // The start script is the image's entrypoint, which a `command` would otherwise not replace.
      if (service.command?.length) service = { entrypoint: [], ...service };
    }
    const { tag, digest: required } = parseReference(name);
    if (required !== null && entry?.image.pull !== undefined) {
      if ((entry.image.digest ?? required) !== required)
        conversion.refuse([...at, 'image'], `${reference} has another digest elsewhere. Name the same one.`);
      entry.image = { ...entry.image, digest: required };
    }
    const image =
      entry === null && tag !== null && required !== null ? `${reference}@${required}` : reference;
    if (this.#inspector) return { ...(await this.#inFleet(conversion, key, entry, service)), image };
    if (entry === null) return { ...service, image };
    const { pull } = entry.image;
    if (pull === undefined)
      return { ...(await this.#withOwnImage(conversion, entry, service)), image: reference };
    const architecture = this.#architecture;
    if (architecture === null) return { ...withoutAccountNames(service), image: reference };
    const [digest = ''] = await atPlace(`${entry.place}: ${pull}`, this.#context, (own) =>
      pullImage({ ...entry.image, pull }, architecture, own),
    );
    entry.image = { ...entry.image, digest };
    const inspected = await inspectImage({ name: pull, digest, architecture, cache: this.#context.cache });
    const pinned = reference.includes('@') ? nameWithDigest(reference, digest) : `${reference}@${digest}`;
    return { ...(await withImageSettings(service, inspected)), image: pinned };
  }

  async #inFleet(conversion: Conversion, key: string, entry: Entry | null, service: ComposeService) {
    const { build, from, pull, archive } = entry?.image ?? {};
    if (entry !== null && (build ?? from ?? pull ?? archive) === undefined) return service;
    const built = build && { build: await this.#build(conversion, entry!, []) };
    conversion.requireNoRefusal();
    const name = service.image ?? localReference(objectName(key));
    const inspected = await this.#inspector!.inspect(
      name,
      entry ? { ...entry.image, ...built } : undefined,
      entry?.place ?? '',
    );
    if (inspected !== null) return await withImageSettings(service, inspected);
    if (!/[:@][^/]+$/.test(name) || name.endsWith(':latest'))
      conversion.warn(
        ['services', key, 'image'],
        'each site gets what this tag means at its pull, and cannot go back. Name a version or a digest.',
      );
    return service;
  }

  /** Builds the image now, because its volumes, user and health check decide the service's objects. */
  async #withOwnImage(
    conversion: Conversion,
    entry: Entry,
    service: ComposeService,
  ): Promise<ComposeService> {
    const { directory, cache } = this.#context;
    const { build, from } = entry.image;
    if (this.#architecture === null && (build ?? from) !== undefined) return withoutAccountNames(service);
    if (build !== undefined) await this.#build(conversion, entry, []);
    const ofRecipe = this.#located.recipe.architecture.map(architectureOf);
    const target = { architecture: this.#architecture ?? ofRecipe[0]!, cache };
    return await atPlace(entry.place, this.#context, async (context) => {
      const { archive, digest } = await withBase(
        entry.image,
        { made: this.#architecture, ofRecipe },
        context,
      );
      if (from !== undefined)
        return await withImageSettings(
          service,
          await inspectImage({ ...target, name: from, digest: digest! }),
        );
      if (archive === undefined) return service;
      await using stack = new AsyncDisposableStack();
      const layout = await openLayout(path.resolve(directory, archive), stack);
      return await withImageSettings(service, await inspectLayout(layout, target));
    });
  }

  /** Builds each image once, after its bases. @param waiting the images that build on this one */
  async #build(conversion: Conversion, entry: Entry, waiting: readonly Entry[]): Promise<BuildSource> {
    if (entry.built !== undefined) return entry.built;
    const { directory } = this.#context;
    const { key, image, place } = entry;
    const project = new Project(directory, this.#located.recipe.ship);
    const own = { ...image.build!, context: path.resolve(directory, image.build!.context) };
    // A path of the recipe that leaves its folder by itself says so, unlike a link.
    const outside =
      key === undefined && isInside(own.context, directory) ? project.findOutside(own.context) : null;
    if (outside !== null) throw new BuildError('recipe', `${place}: ${outside}.`);
    conversion.requireNoRefusal();
    const inputs = key === undefined ? {} : await this.#inputsOf(conversion, key, own, [...waiting, entry]);
    entry.built = { ...image.build!, ...inputs, privateFiles: secretFiles(conversion) };
    entry.unbuilt = image;
    const build = entry.built;
    if (this.#inspector) return build;
    const twin = this.entries.find(
      (one) =>
        one.image.archive !== undefined && one.builtAs === undefined && isDeepStrictEqual(one.built, build),
    )?.image;
    if (twin !== undefined) {
      entry.builtAs = twin.name;
      entry.image = { ...image, archive: twin.archive!, digest: twin.digest!, build: twin.build! };
      return build;
    }
    const targets = { made: this.#architecture, project };
    entry.image = await atPlace(place, this.#context, (context) =>
      provideBuilt(image, build, targets, context),
    );
    return build;
  }

  async #inputsOf(conversion: Conversion, key: string, build: BuildSource, waiting: readonly Entry[]) {
    const { project, loaded } = conversion;
    const at = ['services', key, 'build'];
    const contexts: Record<string, NonNullable<BuildSource['contexts']>[string]> = {};
    const links = await atPlace(loaded.placeOf(at), this.#context, async () =>
      contextsOf(project, key, build),
    );
    for (const [name, source] of links) {
      const [, other] = /^service:(.+)$/.exec(source) ?? [];
      const base =
        other !== undefined && project.services[other]?.build ? this.#entryFor(conversion, other) : null;
      if (other === undefined) contexts[name] = source;
      else if (base?.image.build && !waiting.includes(base)) {
        const built = await this.#build(conversion, base, waiting);
        contexts[name] = { name: base.builtAs ?? base.image.name, build: built };
      } else
        conversion.refuse(
          at,
          `it builds on ${other}, which needs an active service with a Dockerfile that does not build on ${key}.`,
        );
    }
    const uses = project.services[key]?.build?.secrets ?? [];
    if (uses.some(({ source }) => project.secrets[source]?.external))
      conversion.refuse(
        [...at, 'secrets'],
        'a build cannot read an external secret. Give it "file" or "environment".',
      );
    conversion.requireNoRefusal();
    const secrets = Object.fromEntries(
      uses.map(({ source, target = source }) => [target, project.secrets[source]!]),
    );
    return { contexts, secrets };
  }

  #entryFor(conversion: Conversion, key: string): Entry | null {
    const reference = completeName(
      conversion.project.services[key]?.image ?? localReference(objectName(key)),
    );
    return (
      this.entries.find(({ image }) => image.reference === reference) ??
      this.#entryOf(conversion, key, reference)
    );
  }

  ofContent(place: string, source: string, isFolder: boolean): string {
    const name = `compose-files-${shortHash(path.relative(this.#context.directory, source))}`;
    const content = [{ path: `/${contentName}`, source }];
    return this.#add({ ...tools, name, [isFolder ? 'folders' : 'files']: content }, place).image.reference;
  }

  /** Adds BusyBox if the objects need it, and no entry stands in for it. */
  addTools(manifests: readonly ParsedManifest[], place: string): void {
    if (this.entries.some(({ image }) => image.reference === this.toolsImage)) return;
    if (manifests.some(({ object }) => JSON.stringify(object).includes(this.toolsImage)))
      this.#add(tools, place);
  }

  /** Returns null if the sites pull the image. */
  #entryOf(conversion: Conversion, key: string, reference: string) {
    const { services } = conversion.project;
    // Several services can use the image that one of them builds.
    const builder = [key, ...Object.keys(services)].find((one) => {
      const { build, image = '' } = services[one]!;
      return (
        build !== undefined && (one === key || (isReference(image) && completeName(image) === reference))
      );
    });
    if (builder !== undefined) {
      const source = sourceOf(conversion, builder, services[builder]!.build!);
      const place = conversion.loaded.placeOf(['services', builder, 'build']);
      return (
        source &&
        this.#add(
          { name: objectName(builder), reference: reference.split('@')[0], ...source },
          place,
          builder,
        )
      );
    }
    if (this.#located.written.pullImages === false || reference.startsWith('trivet.local/')) return null;
    if (this.#inspector?.has(services[key]!.image!)) return null;
    return this.#add({ pull: reference }, conversion.loaded.placeOf(['services', key, 'image']));
  }

  #add(written: object, place: string, key?: string): Entry {
    const image = imageSchema.parse(written);
    const isTaken = this.entries.some((one) => one.image.name === image.name);
    const entry = {
      image: isTaken ? { ...image, name: `${image.name}-${shortHash(image.reference)}` } : image,
      place,
      key,
    };
    this.entries.push(entry);
    return entry;
  }

  #checkPlatform(conversion: Conversion, key: string, { platform }: ComposeService): void {
    const names = { x86_64: /amd64|x86_64/, arm64: /arm64|aarch64/ };
    const other = this.#located.recipe.architecture.find((one) => !names[one].test(String(platform)));
    if (platform && other !== undefined)
      conversion.refuse(
        ['services', key, 'platform'],
        `the recipe is for ${other}. Remove this key to use the image for ${other}.`,
      );
  }
}

/** A writable folder may have a test database. */
function privateFiles(conversion: Conversion): readonly string[] {
  const written = Object.values(conversion.project.services)
    .flatMap(({ volumes = [] }) => volumes)
    .flatMap(({ type, source, read_only: isReadOnly }) =>
      type === 'bind' && source && !isReadOnly && kindOf(source) !== 'file' ? source : [],
    );
  return [...written, ...secretFiles(conversion)];
}

/** Services get these files as Secrets, so no image needs them. */
function secretFiles({ project, loaded }: Conversion): readonly string[] {
  return [...Object.values(project.secrets), ...loaded.envFiles].flatMap(({ file }) => file ?? []);
}

/** A Node project without a Dockerfile needs no container engine. */
function sourceOf(conversion: Conversion, key: string, build: ComposeBuild): object | null {
  const at = ['services', key, 'build'];
  const {
    context,
    dockerfile = 'Dockerfile',
    dockerfile_inline: dockerfileInline,
    args = {},
    target,
  } = build;
  if (!path.isAbsolute(context)) {
    conversion.refuse(
      [...at, 'context'],
      'only a folder can be built. Clone the repository, and name its folder.',
    );
    return null;
  }
  const advice = 'Build the image yourself, and name its archive under "images" in the recipe.';
  reportIgnored(
    conversion,
    at,
    build,
    'context dockerfile dockerfile_inline args target secrets additional_contexts',
    advice,
  );
  const has = (name: string) => existsSync(path.resolve(context, name));
  const isDefault = dockerfile === 'Dockerfile' && dockerfileInline === undefined;
  if (isDefault && !has(dockerfile) && !has('Containerfile') && has('package.json')) return { node: context };
  const given = Object.fromEntries(Object.entries(args).filter(([, value]) => value !== null));
  const file =
    dockerfileInline === undefined
      ? { dockerfile: isDefault ? undefined : dockerfile }
      : { dockerfileInline };
  return { build: { context, ...file, args: given, target } };
}
