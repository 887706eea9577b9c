/**
 * Gives each image that the recipe makes for a Compose project a tag from its inputs. So changed code
 * replaces its pods, gets a trial, and can be undone. Pure.
 */
import { hash } from 'node:crypto';
import { withField } from '../../../../runtime/components/manifests/edit-object.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../../runtime/components/manifests/parse/parse-manifests.ts';
import { isSet, listAt, stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { RecipeImage } from '../../recipe/images-schema.ts';
import type { Recipe } from '../../recipe/schema.ts';
import { namedImages } from '../named-images.ts';
import { projectLabel } from './convert/names.ts';

/** An image that other objects name keeps its tag. */
export function tagOwnImages(
  { architecture, version }: Recipe,
  images: readonly RecipeImage[],
  manifests: readonly ParsedManifest[],
): { readonly images: RecipeImage[]; readonly manifests: readonly ParsedManifest[] } {
  const isOwn = ({ object }: ParsedManifest) =>
    isSet(object, 'spec', 'template', 'metadata', 'labels', projectLabel);
  const others = JSON.stringify(manifests.filter((one) => !isOwn(one)).map(({ object }) => object));
  const used = new Set(namedImages(manifests.filter(isOwn), ['amd64', 'arm64']).map(({ name }) => name));
  const tags = new Map<string, string>();
  const tagged = images.map((image) => {
    const { reference, pull, build } = image;
    const repository = reference.slice(0, reference.lastIndexOf(':'));
    if (
      pull !== undefined ||
      !used.has(reference) ||
      others.includes(`${repository.split('/').at(-1)}${reference.slice(repository.length)}"`)
    )
      return image;
    // The machines of one cluster can have different architectures, but must agree on the tag.
    const inputs = build !== undefined && architecture.length > 1 ? [version] : image;
    const text = JSON.stringify(inputs, (key, value) => (localFields.includes(key) ? undefined : value));
    tags.set(reference, `${repository}:${hash('sha256', text).slice(0, 12)}`);
    return { ...image, reference: tags.get(reference)! };
  });
  return {
    images: tagged,
    manifests: manifests.map((one) => (isOwn(one) ? { ...one, object: withTags(one.object, tags) } : one)),
  };
}

/** These fields depend on the builder's computer or on the architecture, or do not change the image. */
const localFields = ['source', 'archive', 'build', 'installed', 'isStrict', 'exclude'];

function withTags(object: Manifest, tags: ReadonlyMap<string, string>): Manifest {
  let result = object;
  for (const list of ['initContainers', 'containers']) {
    const field = ['spec', 'template', 'spec', list];
    for (const [index, container] of listAt(object, ...field).entries()) {
      const tag = tags.get(stringAt(container, 'image'));
      if (tag !== undefined) result = withField(result, [...field, String(index), 'image'], tag);
    }
  }
  return result;
}
