/** Renders the kustomizations of a recipe, and then its charts in their order. */
import type {
  Manifest,
  ParsedManifest,
} from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { ApplicationLock } from '../../packages/lock.ts';
import type { LocatedRecipe } from '../../recipe/parse.ts';
import { kindsWith } from '../api-kinds.ts';
import { type ApplicationContext, atPlace } from '../context.ts';
import { inNamespace, missingNamespaces, storedObjects } from './chart-objects.ts';
import { openKustomize } from './kustomize.ts';
import { findNeighbours } from './lookup-copies.ts';
import { type RenderedChart, renderChart } from './render-chart.ts';
import { hashOfObjects, outputReader } from './run-renderer.ts';

export interface Rendered {
  readonly manifests: readonly ParsedManifest[];
  readonly pins: ApplicationLock;
}

/** Returns all objects. The plain ones come last, so they replace rendered objects with the same name. */
export async function renderAll(
  located: LocatedRecipe,
  plain: readonly ParsedManifest[],
  context: ApplicationContext,
): Promise<Rendered> {
  const kustomized = await renderKustomizations(located, context);
  const own = [...kustomized.manifests, ...plain];
  const ofCharts = await renderCharts(located, own, context);
  return { manifests: [...ofCharts.manifests, ...own], pins: { ...kustomized.pins, ...ofCharts.pins } };
}

async function renderKustomizations(
  { recipe, placeOf }: LocatedRecipe,
  context: ApplicationContext,
): Promise<Rendered> {
  if (recipe.kustomize.length === 0) return { manifests: [], pins: {} };
  const { packages, build } = await atPlace(placeOf('kustomize', 0), context, openKustomize);
  const lists: (readonly ParsedManifest[])[] = [];
  for (const [index, folder] of recipe.kustomize.entries()) {
    const place = placeOf('kustomize', index);
    await atPlace(place, context, async ({ lock, fault }) => {
      const manifests = outputReader(place)(await build(folder));
      if (manifests.length === 0)
        fault(`${folder} has no objects: add "resources", or take it out of the recipe.`);
      if (lock !== null && !lock.kustomize?.objects.includes(hashOfObjects(manifests)))
        throw new BuildError(
          'lock',
          `the objects of ${folder} differ from those of the lock file: restore its files and bases, or build without --lock.`,
        );
      lists.push(manifests);
    });
  }
  return {
    manifests: lists.flat(),
    pins: { kustomize: { packages: [...packages], objects: lists.map(hashOfObjects) } },
  };
}

async function renderCharts(
  { recipe: { charts, secrets = [] }, placeOf, helmValuesOf }: LocatedRecipe,
  own: readonly ParsedManifest[],
  context: ApplicationContext,
): Promise<Rendered> {
  if (charts.length === 0) return { manifests: [], pins: {} };
  const results: RenderedChart[] = [];
  const objectsBefore = (index: number) => [
    ...own,
    ...results.slice(0, index).flatMap(({ manifests }) => manifests),
  ];
  // A chart that is rendered twice gives each warning once.
  const warned = new Set<string>();
  const once = (say: (text: string) => void) => (text: string) => {
    if (!warned.has(text)) say(text);
    warned.add(text);
  };
  const shared = { ...context, warn: once(context.warn), fault: once(context.fault) };
  const render = (index: number, neighbours: readonly Manifest[]) => {
    const release = {
      chart: charts[index]!,
      secrets,
      neighbours,
      place: placeOf('charts', index),
      asHelm: () => helmValuesOf(index),
      earlier: objectsBefore(index),
    };
    return atPlace(release.place, shared, (inner) => renderChart(release, inner));
  };
  for (const index of charts.keys()) results.push(await render(index, storedObjects(own, 'default')));
  const all = objectsBefore(charts.length);
  const kinds = kindsWith(all.map(({ object }) => object));
  const placed = charts.map(({ namespace }, index) =>
    results[index]!.manifests.map((one) => inNamespace(one, namespace, kinds)),
  );
  for (const [index, { lookedUp }] of results.entries()) {
    const neighbours = findNeighbours(lookedUp, placed.toSpliced(index, 1).flat());
    if (neighbours !== null) await render(index, [...neighbours, ...storedObjects(own, 'default')]);
  }
  return {
    manifests: [...missingNamespaces(charts, all), ...placed.flat()],
    pins: { charts: results.map(({ pin }) => pin) },
  };
}
