/** Notes the version of a recipe or fleet on the workloads whose images have no tag of the user's. Pure. */
import { withAnnotation } from '../../../runtime/components/manifests/objects/edit-object.ts';
import { inAllForms } from '../../../runtime/components/manifests/objects/forms.ts';
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { unversionedImage, versionAnnotation } from '../../../runtime/kubernetes/api/image-versions.ts';
import { listAt, stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';

export function withVersion(
  all: readonly ParsedManifest[],
  version: string | undefined,
): readonly ParsedManifest[] {
  if (version === undefined) return all;
  return all.map((one) => {
    const containers = listAt(one.object, 'spec', 'template', 'spec', 'containers');
    const needsVersion = containers.some((container) => unversionedImage.test(stringAt(container, 'image')));
    return one.object.apiVersion === 'apps/v1' && needsVersion
      ? { ...one, object: inAllForms(one.object, (form) => withAnnotation(form, versionAnnotation, version)) }
      : one;
  });
}
