/**
 * Provides the images of a fleet's applications: once for all sites, and not at all if the bucket has an
 * image from the same inputs. Nothing is uploaded before `upload`.
 */
import path from 'node:path';
import { contentOfFile } from '../../../../runtime/base/image-archive/content.ts';
import type { FleetImage, ImageIndex } from '../../../../runtime/components/fleet/format/images.ts';
import { downloadBlob, readIndex } from '../../../../runtime/components/fleet/images/download-blob.ts';
import { parseReference } from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { FleetError } from '../../../../runtime/machine/updates/source/fleet-error.ts';
import { type ArchitectureName, architectureOf } from '../../../base/architecture.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type ApplicationContext, atPlace } from '../../../builder/application/context.ts';
import { chooseShipped } from '../../../builder/application/shipped-folders.ts';
import { type InspectedImage, inspectLayout } from '../../../builder/containers/inspect-image.ts';
import { openPulledImage } from '../../../builder/containers/pulled-image.ts';
import type { RecipeImage } from '../../../builder/recipe/images-schema.ts';
import { resolveImage } from '../../../builder/recipe/resolve.ts';
import { blobFile, hasBlob, storeBlob } from '../../../builder/registry/blob-store.ts';
import type { OwnerSecrets } from '../../../builder/secrets/owner-secrets.ts';
import { Project } from '../../../builder/secrets/project.ts';
import { requireNoSecretsInImage } from '../../../builder/secrets/search-layers.ts';
import type { FleetAccess } from '../order-files.ts';
import { type PreparedImage, prepareImage, type UploadOptions, uploadImages } from './add-images.ts';
import { bucketsOf } from './bucket-parts.ts';
import { hashInputs } from './image-inputs.ts';
import type { NamedImage } from './image-list.ts';
import { makeForFleet } from './make-image.ts';
import { readMadeImages } from './published-images.ts';
import { readCached } from './read-source.ts';

/** An image as a recipe describes it, with absolute paths. */
export interface WantedImage {
  readonly image: RecipeImage;
  readonly place: string;
  /** The `application.yaml` that asks for it, and its field `ship`. */
  readonly file: string;
  readonly ship: readonly string[];
  readonly architectures: readonly ArchitectureName[];
}

export interface ImageOptions {
  /** Called only by a fleet that has images. */
  readonly access: () => Promise<FleetAccess>;
  /** Whether to pull and build even the images that the bucket has. */
  readonly updatesImages?: boolean | undefined;
}

interface Stored extends Pick<FleetImage, 'digest' | 'index'> {
  readonly variants: ImageIndex;
}

type Provided = Stored & NamedImage;

/** Its methods must not run at the same time. They reject with `BuildError` or `DownloadError`. */
export class FleetImages {
  readonly #context: ApplicationContext & ImageOptions;
  readonly #secrets: OwnerSecrets;
  readonly #byWish = new Map<string, Provided>();
  readonly #byInputs = new Map<string, Stored>();
  readonly #inspected = new Map<string, InspectedImage>();
  /** The images that the bucket may lack, by the digests of their indexes. */
  readonly #prepared = new Map<string, PreparedImage>();
  #published: Promise<readonly FleetImage[]> | undefined;

  constructor(context: ApplicationContext & ImageOptions, secrets: OwnerSecrets) {
    this.#context = context;
    this.#secrets = secrets;
  }

  /** The name ends with a part of the digest, because a site keeps one image for each name. */
  async provide(wanted: WantedImage): Promise<Provided> {
    const key = JSON.stringify({ ...wanted, place: '', image: { ...wanted.image, uses: undefined } });
    if (!this.#byWish.has(key)) {
      const directory = path.dirname(wanted.file);
      const context = { ...this.#context, directory };
      const { place, file, ship, architectures } = wanted;
      const located = { recipe: { ship, files: [], images: [wanted.image] }, placeOf: () => place };
      const [chosen] = chooseShipped(located, file, context.warn).recipe.images;
      await atPlace(place, context, async (own) => {
        const project = new Project(directory, ship, [this.#context.directory]);
        const image = await resolveImage(chosen!, file);
        const inputs = await hashInputs(image, architectures, project);
        const stored =
          this.#byInputs.get(inputs) ??
          (await this.#findPublished(inputs)) ??
          (await this.#make({ ...wanted, image }, project, own));
        this.#byInputs.set(inputs, stored);
        const manifests = [...new Set(stored.variants.flatMap((one) => one.manifests))];
        this.#byWish.set(key, { ...stored, inputs, manifests, name: nameOf(image.reference, stored.digest) });
      });
    }
    return this.#byWish.get(key)!;
  }

  /** Downloads the layers only for a question that the cache cannot answer. */
  async inspect(image: FleetImage & Partial<Stored>, name: ArchitectureName): Promise<InspectedImage> {
    const [{ cache, access }, architecture] = [this.#context, architectureOf(name)];
    const key = `${image.index.digest} ${name}`;
    if (this.#inspected.has(key)) return this.#inspected.get(key)!;
    const explain = (error: unknown): never => {
      throw error instanceof FleetError
        ? new BuildError('publish', `${image.name}: ${error.message}`)
        : error;
    };
    const variants = image.variants ?? (await readIndex((await access()).bucket, image).catch(explain));
    const variant = variants.find(({ platform }) => platform === `linux/${architecture.debian}`);
    if (variant === undefined)
      throw new BuildError(
        'recipe',
        `${image.name} is not for ${name}: add it for that, or correct "architecture".`,
      );
    const fetch = async (count?: number): Promise<void> => {
      for (const blob of variant.blobs.slice(0, count).filter(({ digest }) => !hasBlob(cache, digest)))
        await storeBlob(cache, blob, downloadBlob((await access()).bucket, blob, 0)).catch(explain);
    };
    // The manifests and the configuration come before the layers.
    await fetch(variant.manifests.length + 1);
    const find = (digest: string) => contentOfFile(blobFile(cache, digest));
    const layout = { path: image.name, manifests: [{ digest: variant.manifests.at(-1)! }], find };
    this.#inspected.set(key, await inspectLayout(layout, { architecture, cache }, () => fetch()));
    return this.#inspected.get(key)!;
  }

  /** Returns the number of uploaded bytes. @param named the digests of the indexes that some site gets */
  async upload(named: ReadonlySet<string>, options: UploadOptions): Promise<number> {
    const due = [...this.#prepared].flatMap(([digest, image]) => (named.has(digest) ? image : []));
    return due.length === 0 ? 0 : await uploadImages((await this.#context.access()).bucket, due, options);
  }

  /** An image that a bucket has lost, or that a new bucket lacks, is made again. */
  async #findPublished(inputs: string): Promise<Stored | null> {
    const { access, updatesImages } = this.#context;
    if (updatesImages) return null;
    this.#published ??= access().then(readMadeImages);
    const image = (await this.#published).find((one) => one.inputs === inputs);
    if (image === undefined) return null;
    try {
      const found = await Promise.all(bucketsOf((await access()).bucket).map((one) => readIndex(one, image)));
      return { digest: image.digest, index: image.index, variants: found[0]! };
    } catch (error) {
      if (error instanceof FleetError) return null;
      throw error;
    }
  }

  async #make(
    { image, architectures }: WantedImage,
    project: Project,
    context: ApplicationContext,
  ): Promise<Stored> {
    const [{ cache }, secrets, ofRecipe] = [context, this.#secrets, architectures.map(architectureOf)];
    const digest = await makeForFleet(image, { ofRecipe, secrets, project }, context);
    for (const architecture of ofRecipe) {
      const { layout } = await openPulledImage(image.reference, digest, { cache, architecture });
      await requireNoSecretsInImage(layout, { secrets, architecture, cache });
    }
    const platforms = ofRecipe.map(({ debian }) => `linux/${debian}`);
    const prepared = await prepareImage(
      await readCached(cache, { name: image.reference, digest }, platforms),
    );
    this.#prepared.set(prepared.listed.index.digest, prepared);
    return { digest, index: prepared.listed.index, variants: prepared.variants };
  }
}

function nameOf(reference: string, digest: string): string {
  const { tag } = parseReference(reference);
  return tag === null
    ? reference
    : reference.replace(/[^:]*$/, `${tag.slice(0, 100)}-${digest.slice(7, 19)}`);
}
