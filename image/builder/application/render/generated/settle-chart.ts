/** Turns the renderings of a chart that generates values into objects that every build repeats. */

import { withRules } from '../../../../../runtime/components/manifests/apply/generated/declarations.ts';
import {
  withField,
  withoutStringData,
} from '../../../../../runtime/components/manifests/objects/edit-object.ts';
import type { RecipeSecret } from '../../../../../runtime/config/secrets-schema.ts';
import { BuildError } from '../../../../base/build-error.ts';
import type { RecipeChart } from '../../../recipe/charts-schema.ts';
import { rulesOfLine } from '../../recipe-secrets.ts';
import { isLeftOutHook, keptObjects, titleOf } from '../chart-objects.ts';
import { hashOfObjects } from '../run-renderer.ts';
import { findRules } from './find-rules.ts';
import { recognizeValue } from './recognize-value.ts';
import { findVarying, type Rendering, type VaryingField } from './varying-fields.ts';

/** A random digit is the same in so many renderings once in a billion times. */
const sampleCount = 10;
const maxNamedFields = 10;

export interface ChartInputs {
  readonly chart: RecipeChart;
  readonly secrets: readonly RecipeSecret[];
}

export interface SettledChart {
  /** Without the omitted objects. */
  readonly objects: Rendering;
  /** Whether another rendering differs in more than the generated values. */
  readonly differsFrom: (other: Rendering) => boolean;
}

/** @throws BuildError that names the fields which no site can generate, but never their values */
export async function settleChart(
  render: (sample: number) => Promise<Rendering>,
  { chart, secrets }: ChartInputs,
): Promise<SettledChart> {
  const withoutTests = (all: Rendering) => all.filter(({ object }) => !isLeftOutHook(object));
  const hashOf = (all: Rendering): string => hashOfObjects(keptObjects(all, chart));
  const renderings = [withoutTests(await render(0)), withoutTests(await render(1))];
  const first = renderings[0]!;
  const isRandom = hashOf(first) !== hashOf(renderings[1]!);
  for (let at = 2; isRandom && at < sampleCount; at += 2)
    renderings.push(...(await Promise.all([render(at), render(at + 1)])).map(withoutTests));
  const fields = isRandom ? findVarying(renderings) : [];
  const ownerOf = ({ object: { metadata } }: VaryingField) =>
    `${metadata.namespace || chart.namespace}/${metadata.name}`;
  const declared = new Set(
    secrets.flatMap((line) =>
      Object.keys(rulesOfLine(line)).map((key) => `${line.namespace}/${line.name}/${key}`),
    ),
  );
  const isProvided = (field: VaryingField): boolean =>
    chart.omit.includes(titleOf(field.object)) ||
    (field.key !== null && declared.has(`${ownerOf(field)}/${field.key}`));
  const { rules, unexplained } = findRules(fields, { ownerOf, isProvided });
  const { triggers = [], rest = [] } = Object.groupBy(unexplained, (one) =>
    isTrigger(one) ? 'triggers' : 'rest',
  );
  if (rest.length > 0) throw refuseRandom(rest, chart);
  const blank = (all: Rendering): Rendering => setFields(all, fields, () => '');
  const ruled = blank(first).map((one, index) => {
    const own = rules
      .filter(({ field }) => field.index === index)
      .map(({ name, rule }) => [name, rule] as const);
    return own.length === 0 ? one : { ...one, object: withRules(one.object, Object.fromEntries(own)) };
  });
  const hash = hashOf(blank(first));
  return {
    objects: keptObjects(
      setFields(ruled, triggers, (field) => checksumFor(field, ruled)),
      chart,
    ),
    differsFrom: (other) => hashOf(blank(withoutTests(other))) !== hash,
  };
}

function setFields(
  all: Rendering,
  fields: readonly VaryingField[],
  textOf: (field: VaryingField) => string,
): Rendering {
  return all.map((one, index) => ({
    ...one,
    object: fields
      .filter((field) => field.index === index)
      .reduce((object, field) => withField(withoutStringData(object), field.path, textOf(field)), one.object),
  }));
}

const isChecksum = ({ samples }: VaryingField): boolean =>
  samples.every((one) => /^[0-9a-f]{40,}$/.test(one));

/** Whether this is an annotation whose only use is to restart pods, such as `checksum/secret` or `rollme`. */
function isTrigger(field: VaryingField): boolean {
  const [parent, name = ''] = field.path.slice(-2);
  const isOfPod =
    field.path.at(-4) === 'template' &&
    /roll|restart|reload|recreate|deploy|time|date|rand|checksum|hash/i.test(name);
  return parent === 'annotations' && (isChecksum(field) || isOfPod);
}

/** A checksum follows the Secrets and ConfigMaps that its object names. Other triggers follow the chart. */
function checksumFor(field: VaryingField, all: Rendering): string {
  const text = JSON.stringify(field.object);
  const named = all.filter(
    ({ object: { kind, metadata } }) =>
      ['Secret', 'ConfigMap'].includes(kind) && text.includes(`"${metadata.name}"`),
  );
  // The labels have the chart's version.
  const contents = named.map((one) => ({
    ...one,
    object: withField(one.object, ['metadata', 'labels'], undefined),
  }));
  return hashOfObjects(isChecksum(field) && named.length > 0 ? contents : all).replace('sha256:', '');
}

function refuseRandom(fields: readonly VaryingField[], chart: RecipeChart): BuildError {
  const named = fields.slice(0, maxNamedFields);
  const lines = new Set(named.flatMap((field) => suggestLine(field, chart) ?? []));
  return new BuildError(
    'recipe',
    [
      'the chart generates random values or uses the time, in a way that a site cannot repeat:',
      ...named.map(({ object, path }) => `  ${titleOf(object)}: ${path.join('.')}`),
      'Set them in the values, or use the chart’s value for an existing Secret (often "existingSecret"), and declare that under "secrets".',
      ...(lines.size > 0
        ? ['Or add these lines, if the values need not fit any other:', 'secrets:', ...lines]
        : []),
    ].join('\n'),
  );
}

function suggestLine(
  { object: { metadata }, key, samples }: VaryingField,
  chart: RecipeChart,
): string | null {
  const line = (rest: string) =>
    `  - { name: ${metadata.name}, namespace: ${metadata.namespace || chart.namespace}, ${rest} }`;
  const { generate, hosts = [], commonName } = recognizeValue(samples)?.rule ?? {};
  if (key === 'tls.crt' && generate === 'certificate')
    return line(`generate: certificate, hosts: ${JSON.stringify(hosts.length > 0 ? hosts : [commonName])}`);
  if (key === null || !samples.every((one) => /^[\w-]+$/.test(one))) return null;
  const kind =
    generate === 'hex' ? generate : /\D/.test(samples.join('')) ? 'password' : 'password, characters: digits';
  return line(
    `key: ${JSON.stringify(key)}, generate: ${kind}, length: ${Math.max(3, ...samples.map(({ length }) => length))}`,
  );
}
