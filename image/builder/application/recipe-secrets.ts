/** Turns the recipe's field `secrets` into Secrets with rules, which each site fills. Pure. */

import {
  hasGeneratedValues,
  type Rules,
  readDeclarations,
  withRules,
} from '../../../runtime/components/manifests/apply/generated/declarations.ts';
import { formatReference } from '../../../runtime/components/manifests/apply/generated/text.ts';
import {
  isSecret,
  withAnnotation,
  withoutStringData,
} from '../../../runtime/components/manifests/objects/edit-object.ts';
import { formOf, onlyAnnotation } from '../../../runtime/components/manifests/objects/forms.ts';
import { isCreatedOnce, keepAnnotation } from '../../../runtime/components/manifests/plan/kept-fields.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { isCertificate, type RecipeSecret } from '../../../runtime/config/secrets-schema.ts';
import { objectAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../base/build-error.ts';
import type { LocatedRecipe } from '../recipe/parse.ts';
import { missingNamespaces } from './render/chart-objects.ts';

export function rulesOfLine({ name, namespace: _, key = '', issuer, ...rule }: RecipeSecret): Rules {
  if (!isCertificate(rule)) return { [key]: rule };
  const pair = (more: object): Rules => ({
    'tls.key': { generate: 'rsa' },
    'tls.crt': { ...rule, privateKey: 'tls.key', ...more },
  });
  if (rule.generate === 'ca') return { ...pair({}), 'ca.crt': { text: formatReference('tls.crt') } };
  if (issuer !== undefined)
    return {
      ...pair({ issuer: `${issuer}/tls.crt` }),
      'ca.crt': { text: formatReference(`${issuer}/tls.crt`) },
    };
  return {
    ...pair({ issuer: 'ca.crt' }),
    'ca.crt': { generate: 'ca', commonName: `${name.slice(0, 60)} CA`, privateKey: 'ca.crt._key' },
    'ca.crt._key': { generate: 'rsa', hidden: true },
  };
}

/** @throws BuildError if a rule of any object is invalid */
export function withRecipeSecrets(
  found: readonly ParsedManifest[],
  {
    recipe: { secrets = [] },
    placeOf,
  }: Pick<LocatedRecipe, 'placeOf'> & { readonly recipe: Pick<LocatedRecipe['recipe'], 'secrets'> },
): readonly ParsedManifest[] {
  const all = [...missingNamespaces(secrets, found), ...found];
  for (const lines of Map.groupBy(secrets, ({ namespace, name }) => `${namespace}/${name}`).values()) {
    const { name, namespace } = lines[0]!;
    const place = placeOf('secrets', secrets.indexOf(lines[0]!));
    const at = all.findIndex(
      ({ object }) =>
        isSecret(object) &&
        object.metadata.name === name &&
        (object.metadata.namespace || 'default') === namespace,
    );
    const type = lines.some(isCertificate) && { type: 'kubernetes.io/tls' };
    const object = all[at]?.object ?? {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name, namespace },
      ...type,
    };
    const entries = lines.flatMap((line) => Object.entries(rulesOfLine(line)));
    const repeated = [...Map.groupBy(entries, ([key]) => key)].find(([, same]) => same.length > 1);
    if (repeated)
      throw new BuildError(
        'recipe',
        `${place}: two lines set ${repeated[0]} of the Secret ${name}: delete one.`,
      );
    const rules = Object.fromEntries(entries);
    all[at < 0 ? all.length : at] = { object: withRules(openTo(rules, object), rules), placeOf: () => place };
  }
  checkRules(all);
  // Annotations that users have written get their placeholders too.
  return all.map((one) =>
    hasGeneratedValues(one.object) ? { ...one, object: withRules(one.object, {}) } : one,
  );
}

/** A line applies at every site, even if the chart creates its Secret only once. The other keys then stay. */
function openTo(rules: Rules, secret: Manifest): Manifest {
  const always = withAnnotation(secret, onlyAnnotation, undefined);
  if (!isCreatedOnce(secret) && formOf(secret, 'upgrade') !== null) return always;
  const others = Object.keys(objectAt(withoutStringData(secret), 'data')).filter(
    (key) => !Object.hasOwn(rules, key),
  );
  return withAnnotation(always, keepAnnotation, others.map((key) => `data.${key}`).join() || undefined);
}

function checkRules(all: readonly ParsedManifest[]): void {
  for (const action of ['install', 'upgrade'] as const) {
    const forms = all.map(({ object }) => formOf(object, action));
    const { faults } = readDeclarations(forms.filter((form) => form !== null));
    const lines = forms.flatMap((form, index) =>
      form && faults.has(form)
        ? `${all[index]!.placeOf()}: ${form.kind} ${form.metadata.name}: ${faults.get(form)}.`
        : [],
    );
    if (lines.length > 0) throw new BuildError('recipe', lines.join('\n'));
  }
}
