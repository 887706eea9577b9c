/** Finds how the containers of the objects start an image. Pure. */
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { listAt, stringAt, stringsAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { completeName, isReference } from '../../../runtime/kubernetes/node/registries/reference.ts';
import { resolverSettings } from '../containers/node/check-start.ts';
import { contentNamesOf, type ImageUse, type RecipeImage } from '../recipe/images-schema.ts';
import { containersIn } from './named-images.ts';

export function usesOf(image: RecipeImage, manifests: readonly ParsedManifest[]): readonly ImageUse[] {
  const names = [image.reference, ...contentNamesOf(image)];
  const objects = manifests.map(({ object }) => object);
  // A variable can come from any Secret or ConfigMap.
  const variables = JSON.stringify(objects).match(/NODE_(PATH|OPTIONS).{0,300}/g) ?? [];
  const mayChangeResolver = variables.some((text) => resolverSettings.test(text));
  return objects.flatMap(containersIn).flatMap((container) => {
    const name = stringAt(container, 'image');
    if (!isReference(name) || !names.includes(completeName(name))) return [];
    return {
      command: stringsAt(container, 'command'),
      args: stringsAt(container, 'args'),
      workingDirectory: stringAt(container, 'workingDir'),
      mounts: listAt(container, 'volumeMounts').map((mount) => stringAt(mount, 'mountPath')),
      mayChangeResolver,
    };
  });
}
