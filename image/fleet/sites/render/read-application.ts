/** Reads a folder's `application.yaml`, which has the fields of a recipe that name what is rendered. */
import path from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { readDocument } from '../../../../runtime/components/manifests/read/parse/read-document.ts';
import { recipeSecretsSchema } from '../../../../runtime/config/secrets-schema.ts';
import { listAt, objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import { chartsSchema, kustomizeSchema, sourceOf } from '../../../builder/recipe/charts-schema.ts';
import { composeSchema } from '../../../builder/recipe/compose-schema.ts';
import { imageSchema, shipSchema } from '../../../builder/recipe/images-schema.ts';
import { relocate } from '../../../builder/recipe/relocate.ts';
import { architectureSchema, versionSchema } from '../../../builder/recipe/schema.ts';
import type { OpenDataKey } from '../sops/age-keys.ts';
import { type FleetFile, readFleetFile, valuesIn } from './read-file.ts';
import { isMap, mergeValues, type Scope, substitute, type Values } from './substitute.ts';

const schema = z.strictObject({
  version: versionSchema.optional(),
  architecture: architectureSchema.optional(),
  compose: composeSchema,
  images: z.array(imageSchema).default([]),
  pullImages: z.boolean().optional(),
  charts: chartsSchema,
  kustomize: kustomizeSchema,
  secrets: recipeSecretsSchema.default([]),
  ship: shipSchema,
  recipeValues: z
    .array(z.string().regex(/^(site|labels|values)\.[\w.-]{1,200}$/, 'must be a name such as values.sign'))
    .default([]),
});

export interface Application {
  readonly file: FleetFile;
  /** With placeholders, and with the content of each chart's values files. */
  readonly fields: Values;
  /** The absolute paths of these values files. */
  readonly valuesFiles: readonly string[];
}

/** @throws BuildError, YamlFaultsError */
export async function readApplication(file: FleetFile, openKey: OpenDataKey): Promise<Application> {
  const fields = withTypedVariables(valuesIn(file), file);
  const [charts, valuesFiles]: [unknown[], string[]] = [[], []];
  for (const chart of listAt(fields, 'charts')) {
    const layers: Values[] = [];
    for (const item of [objectAt(chart).values ?? []].flat()) {
      if (!isMap(item)) valuesFiles.push(path.resolve(path.dirname(file.name), String(item)));
      layers.push(isMap(item) ? item : valuesIn(await readFleetFile(valuesFiles.at(-1)!, openKey), true));
    }
    charts.push(layers.length > 0 ? { ...objectAt(chart), values: mergeValues(layers) } : chart);
  }
  return { file, valuesFiles, fields: charts.length > 0 ? { ...fields, charts } : fields };
}

/** As in a recipe, the variable `2.10` does not become `2.1`. */
function withTypedVariables(fields: Values, { documents }: FleetFile): Values {
  const all = Object.entries(objectAt(fields, 'compose', 'variables'));
  const numbers = all.filter(([, value]) => typeof value === 'number');
  if (numbers.length === 0) return fields;
  const texts = mergeValues(
    documents.map(({ text }) => objectAt(parse(text, { schema: 'failsafe', logLevel: 'error' }))),
  );
  const typed = objectAt(texts, 'compose', 'variables');
  const variables = Object.fromEntries(numbers.map(([name, value]) => [name, typed[name] ?? value]));
  return mergeValues([fields, { compose: { variables } }]);
}

/** Returns the items for one site, with absolute paths and places for messages. @throws BuildError */
export function applicationFor({ file, fields }: Application, scope: Scope) {
  const placeOf = (field: readonly PropertyKey[]): string =>
    `${file.name}, line ${readDocument(file.documents[0]!, file).lineOf(field.map(String))}`;
  const { data, error } = schema.safeParse(substitute(fields, scope, placeOf));
  if (error) {
    const { path: field, message } = error.issues[0]!;
    const advice = field.length === 0 ? ` The fields are ${Object.keys(schema.shape).join(', ')}.` : '';
    throw new BuildError(
      'recipe',
      `${[placeOf(field), field.join('.') || [], message].flat().join(': ')}.${advice}`,
    );
  }
  const absolute = (name: string): string => path.resolve(path.dirname(file.name), name);
  const { version, architecture, pullImages, ship } = data;
  const { images } = relocate({ images: data.images }, absolute('.'), null) as typeof data;
  const origin = { file: path.resolve(file.name), ship };
  return {
    version,
    architecture,
    pullImages,
    file: origin.file,
    images: images.map((image, index) => ({ ...origin, image, place: `${file.name}: images[${index}]` })),
    compose: data.compose && {
      ...origin,
      place: `${file.name}: compose`,
      directory: absolute('.'),
      compose: data.compose,
    },
    charts: data.charts.map((chart, index) => ({
      place: `${file.name}: charts[${index}]`,
      chart: sourceOf(chart) === 'path' ? { ...chart, chart: absolute(chart.chart) } : chart,
    })),
    kustomize: data.kustomize.map((name, index) => ({
      place: `${file.name}: kustomize[${index}]`,
      folder: absolute(name),
    })),
    recipeValues: data.recipeValues.map((name, index) => {
      const place = placeOf(['recipeValues', index]);
      return { name, place, text: substitute(`\${${name} | text}`, scope, () => place) };
    }),
    secrets: data.secrets.map((secret, index) => ({ place: `${file.name}: secrets[${index}]`, secret })),
  };
}
