/**
 * Refuses a chart that computes a field from a Secret which `lookup` finds only at the site. The field would
 * get the chart's fallback, such as a default password. The check renders the chart with different values in
 * those Secrets, so it also finds hashed and encoded copies.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  hasGeneratedValues,
  withRules,
} from '../../../../runtime/components/manifests/apply/generated/declarations.ts';
import { isSecret, withoutStringData } from '../../../../runtime/components/manifests/objects/edit-object.ts';
import type { Manifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import { differences } from '../differences.ts';
import { rulesOfLine } from '../recipe-secrets.ts';
import { idOf, keptObjects, storedObjects, titleOf } from './chart-objects.ts';
import type { ChartRenderer } from './chart-renderer.ts';
import type { ChartInputs } from './generated/settle-chart.ts';
import type { Rendering } from './generated/varying-fields.ts';

export interface CopyInputs extends ChartInputs {
  /** The application's Secrets and ConfigMaps that are not this chart's. */
  readonly neighbours?: readonly Manifest[];
}

/** Renders one form of the chart. `lookup` finds these objects, and the last one of each name. */
export type Probe = (site: readonly Manifest[]) => ReturnType<ChartRenderer['upgrade']>;

const secretId = (namespace: string, name: string): string => `${namespace}/${name}`;
const idOfSecret = ({ metadata }: Manifest): string =>
  secretId(metadata.namespace || 'default', metadata.name);

/** Returns the neighbours with which the chart must be checked again, or null if it looks none of them up. */
export function findNeighbours(lookedUp: readonly string[], others: Rendering): readonly Manifest[] | null {
  const isAsked = others.some(({ object }) => isSecret(object) && lookedUp.includes(idOfSecret(object)));
  return isAsked ? storedObjects(others, 'default') : null;
}

/**
 * Returns the Secrets that the chart looks up, as `NAMESPACE/NAME`.
 * @param generated the random fields, which the site computes from the chart's own Secrets
 */
export async function checkNotCopied(
  probe: Probe,
  inputs: CopyInputs,
  generated: ReadonlySet<string>,
  warn: (text: string) => void,
): Promise<readonly string[]> {
  const built = await probe([]).catch((error: unknown) => {
    if (!(error instanceof BuildError)) throw error;
    warn(`the build cannot tell which Secrets the chart looks up. ${error.message}`);
    return { objects: [], lookups: [] };
  });
  const lookups = built.lookups.filter(({ kind }) => kind === 'Secret');
  const lookedUp = [...new Set(lookups.map(({ namespace, name }) => secretId(namespace, name)))];
  const own = storedObjects(built.objects, inputs.chart.namespace).filter(isSecret);
  for (const id of lookedUp) {
    const values = valuesAtSite(id, inputs);
    if (values.length === 0) continue;
    const [namespace = '', name = ''] = id.split('/');
    const ofChart = own.find((one) => idOfSecret(one) === id);
    const render = async (valueFor: (known: unknown) => string): Promise<Rendering> => {
      const data = {
        ...objectAt(ofChart, 'data'),
        ...Object.fromEntries(values.map(([key, known]) => [key, valueFor(known)])),
      };
      const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, data };
      return (await probe([secret])).objects;
    };
    const asAtSite = () => render((known) => (typeof known === 'string' ? known : btoa('valueOfTheSite')));
    const samples = await Promise.allSettled([
      asAtSite(),
      asAtSite(),
      render(() => btoa('AnotherSitesValue1')),
    ]);
    const [real, again, other] = samples.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    if (!real || !again || !other) {
      warn(
        `the chart reads Secret/${name} by lookup, and the build cannot tell what it takes from there. Set those values in the chart.`,
      );
      continue;
    }
    const differing = (a: Rendering, b: Rendering) => differingFields(a, b, inputs);
    const [random, unlikeBuilt] = [differing(real, again), differing(real, built.objects)];
    const isKnown = values.every(([, known]) => typeof known === 'string');
    const wrong = [...differing(real, other)].filter(
      (field) =>
        !random.has(field) && (!isKnown || unlikeBuilt.has(field)) && !(ofChart && generated.has(field)),
    );
    if (wrong.length > 0)
      throw new BuildError(
        'recipe',
        `the chart copies a value of Secret/${name} into ${wrong.join(', ')}. But lookup finds that value only at the site, so the chart’s default would stay. Use the chart’s value for an existing Secret, or declare each copy under "secrets" with a "text".`,
      );
  }
  return lookedUp;
}

/** The keys that other parts of the application put into a Secret. A generated value is not a string. */
function valuesAtSite(id: string, { secrets, neighbours = [] }: CopyInputs): [string, unknown][] {
  return [
    ...neighbours
      .filter((one) => isSecret(one) && idOfSecret(one) === id)
      .flatMap((one) => Object.entries(objectAt(hasGeneratedValues(one) ? withRules(one, {}) : one, 'data'))),
    ...secrets
      .filter(({ namespace, name }) => secretId(namespace, name) === id)
      .flatMap((line) => Object.entries(rulesOfLine(line))),
  ];
}

/** Names the fields that differ, unless the recipe replaces them, or they only restart pods. */
export function differingFields(a: Rendering, b: Rendering, inputs: CopyInputs): Set<string> {
  const { chart, neighbours = [] } = inputs;
  const byId = (all: Rendering) =>
    new Map(
      keptObjects(all, chart).map(({ object }) => [idOf(object, chart.namespace), withoutStringData(object)]),
    );
  const [first, second] = [byId(a), byId(b)];
  for (const one of neighbours) first.delete(idOf(one, 'default'));
  return new Set(
    [...first].flatMap(([id, object]) => {
      const { namespace, name } = object.metadata;
      const declared = isSecret(object)
        ? valuesAtSite(secretId(namespace || chart.namespace, name), inputs)
        : [];
      return differences(object, second.get(id) ?? object)
        .filter(({ path }) => !declared.some(([key]) => isDeepStrictEqual(path, ['data', key])))
        .filter(({ path, first }) => !(path.at(-2) === 'annotations' && /^[0-9a-f]{8,}$/.test(String(first))))
        .map(({ path }) => `${titleOf(object)} ${path.join('.')}`);
    }),
  );
}
