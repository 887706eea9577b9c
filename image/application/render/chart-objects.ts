/** Does with rendered objects what Helm does when it installs them, or refuses them. Pure. */
import type {
  Manifest,
  ParsedManifest,
} from '../../../runtime/components/manifests/parse/parse-manifests.ts';
import { stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../build-error.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { type ApiKind, findKind } from '../api-kinds.ts';

const builtInNamespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease'];
const maxNamedFields = 10;

const titleOf = ({ kind, metadata }: Manifest): string => `${kind}/${metadata.name}`;
const hookOf = (object: Manifest): string => stringAt(object, 'metadata', 'annotations', 'helm.sh/hook');
const runsAtInstall = (object: Manifest): boolean => /(pre|post)-(install|upgrade)/i.test(hookOf(object));

/** Leaves out omitted objects, and the hooks for events that an appliance does not have. */
export function keptObjects(
  all: readonly ParsedManifest[],
  { omit }: RecipeChart,
): readonly ParsedManifest[] {
  return all.filter(
    ({ object }) => !omit.includes(titleOf(object)) && (hookOf(object) === '' || runsAtInstall(object)),
  );
}

export function checkHooks(
  all: readonly ParsedManifest[],
  chart: RecipeChart,
  warn: (text: string) => void,
): void {
  const objects = all.map(({ object }) => object);
  const hooks = objects.filter((one) => hookOf(one) !== '' && !chart.omit.includes(titleOf(one)));
  const list = (some: readonly Manifest[]): string =>
    some.map((one) => `${titleOf(one)} (${hookOf(one)})`).join(', ');
  if (chart.hooks === 'refuse' && hooks.some(runsAtInstall))
    throw new BuildError(
      'recipe',
      `the cluster cannot run these hooks in Helm’s order: ${list(hooks.filter(runsAtInstall))}. Switch them off in the values, or set "hooks: skip" to leave them out, or "hooks: apply" to create them together with the other objects.`,
    );
  const never = hooks.filter((one) => !runsAtInstall(one));
  if (never.length > 0) warn(`these hooks never run, and are left out: ${list(never)}`);
}

export function checkOmitted(all: readonly ParsedManifest[], { omit }: RecipeChart): void {
  const missing = omit.filter((title) => !all.some(({ object }) => titleOf(object) === title));
  if (missing.length > 0)
    throw new BuildError(
      'recipe',
      `omit: the chart has no ${missing.join(', ')}: correct the name, or take it out.`,
    );
}

/** Names the fields in which two renderings differ, but never their values. */
export function refuseRandom(
  first: readonly ParsedManifest[],
  second: readonly ParsedManifest[],
): BuildError {
  const fields = first.flatMap(({ object }, index) =>
    differences(object, second[index]?.object).map((field) => `  ${titleOf(object)}: ${field.join('.')}`),
  );
  return new BuildError(
    'recipe',
    [
      'the chart generates random values or uses the time, so no build could be repeated, and all sites would share these values:',
      ...fields.slice(0, maxNamedFields),
      'For a secret, use the chart’s value for an existing Secret (often "existingSecret"), or "omit: [Secret/NAME]", and create the Secret at each site. Set anything else in the values.',
    ].join('\n'),
  );
}

function differences(a: unknown, b: unknown): readonly (readonly string[])[] {
  if (a === b) return [];
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return [[]];
  return Object.keys({ ...a, ...b }).flatMap((key) =>
    differences(Reflect.get(a, key), Reflect.get(b, key)).map((rest) => [key, ...rest]),
  );
}

/** `helm template` leaves the namespace to the installation. An unknown kind counts as namespaced. */
export function inNamespace(
  manifest: ParsedManifest,
  release: string,
  kinds: readonly ApiKind[],
): ParsedManifest {
  const { object } = manifest;
  const { namespace, ...rest } = object.metadata;
  const metadata =
    findKind(kinds, object)?.namespaced === false ? rest : { ...rest, namespace: namespace || release };
  return { ...manifest, object: { ...object, metadata } };
}

export function missingNamespaces(
  charts: readonly RecipeChart[],
  all: readonly ParsedManifest[],
): readonly ParsedManifest[] {
  return [...new Set(charts.map(({ namespace }) => namespace))]
    .filter(
      (name) =>
        !builtInNamespaces.includes(name) &&
        !all.some(({ object }) => titleOf(object) === `Namespace/${name}`),
    )
    .map((name) => ({
      object: { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      placeOf: () => 'charts',
    }));
}
