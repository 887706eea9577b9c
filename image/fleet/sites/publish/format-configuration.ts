/** Prints a site's configuration as YAML, in one form for `fleet render` and `fleet published`. Pure. */
import { stringify } from 'yaml';
import { generateAnnotation } from '../../../../runtime/components/manifests/apply/generated/declarations.ts';
import { isSecret, withField } from '../../../../runtime/components/manifests/objects/edit-object.ts';
import { upgradeAnnotation } from '../../../../runtime/components/manifests/objects/forms.ts';
import type { Manifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { isSet, objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { type Content, objectsOf } from '../plan-configuration.ts';

/** These annotations can repeat a Secret's values. */
const copies = [upgradeAnnotation, generateAnnotation, 'kubectl.kubernetes.io/last-applied-configuration'];
/** A list is no valid value, so a hidden Secret cannot be published by mistake. */
const hidden = ['hidden'];

/** Labels and settings are comments, so that the text is a valid file of manifests. */
export function formatConfiguration(content: Content, showsSecrets: boolean): string {
  const { labels, settings } = content;
  return (
    format({ labels, settings }).replace(/^(?=.)/gm, '# ') + formatObjects(objectsOf(content), showsSecrets)
  );
}

export function formatObjects(objects: readonly Manifest[], showsSecrets: boolean): string {
  return objects.map((one) => `---\n${format(isSecret(one) && !showsSecrets ? hide(one) : one)}`).join('');
}

function format(value: unknown): string {
  return stringify(value, { lineWidth: 0, compat: 'yaml-1.1', aliasDuplicateObjects: false });
}

function hide(secret: Manifest): Manifest {
  return [
    ...['data', 'stringData'].flatMap((field) =>
      Object.keys(objectAt(secret, field)).map((key) => [field, key]),
    ),
    ...copies.map((name) => ['metadata', 'annotations', name]).filter((field) => isSet(secret, ...field)),
  ].reduce((object, field) => withField(object, field, hidden), secret);
}
