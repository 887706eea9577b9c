/** Renders one chart with `helm template`, and makes sure that another build gets the same objects. */

import {
  eventsOf,
  helmReleaseAnnotation,
} from '../../../../runtime/components/manifests/objects/annotations.ts';
import { hasForms } from '../../../../runtime/components/manifests/objects/forms.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { ReadDocument } from '../../../../runtime/components/manifests/read/parse/read-document.ts';
import { BuildError } from '../../../base/build-error.ts';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import type { ChartLock } from '../../packages/lock.ts';
import { type RecipeChart, sourceOf } from '../../recipe/charts-schema.ts';
import { type ApplicationContext, notLocked } from '../context.ts';
import { mergeForms } from './chart-forms.ts';
import { annotate, checkOmitted, idOf, isLeftOutHook, titleOf } from './chart-objects.ts';
import { type ChartSource, openRenderer } from './chart-renderer.ts';
import { findMisspelt, readValues } from './chart-values.ts';
import { fetchChart } from './fetch-chart.ts';
import { settleChart } from './generated/settle-chart.ts';
import { type Helm, openHelm } from './helm.ts';
import { type CopyInputs, checkNotCopied, differingFields } from './lookup-copies.ts';
import { renderUpgrade } from './render-upgrade.ts';
import { hashOfObjects } from './run-renderer.ts';
import { releaseOmitted, withHelmsRepeats, withKeptFields } from './site-parts.ts';

export type Release = ChartSource &
  CopyInputs & {
    /** Reads the values that stand in the recipe as Helm would. */
    readonly asHelm: () => ReadDocument;
  };

export interface RenderedChart {
  readonly manifests: readonly ParsedManifest[];
  readonly pin: ChartLock;
  /** For `findNeighbours`. */
  readonly lookedUp: readonly string[];
}

const isHook = ({ object }: ParsedManifest): boolean => eventsOf(object).length > 0;

export async function renderChart(release: Release, context: ApplicationContext): Promise<RenderedChart> {
  const { chart } = release;
  const [name, source] = [`${chart.namespace}/${chart.name}`, describeSource(chart)];
  const locked = context.lock?.charts?.find((one) => one.name === name && one.source === source);
  if (context.lock !== null && locked === undefined) throw notLocked();
  await using work = await temporaryDirectory(context.cache, 'building');
  const helm = await openHelm(work.directory, context.environment);
  const { file, digest } = await fetchChart(chart, locked?.digest ?? null, helm, context);
  await checkVersion(chart, file, helm);
  const { manifests, lookedUp, hash, hadHash } = await renderChecked(release, file, helm, context);
  const pin = { name, source, digest, helm: helm.version, objects: hash };
  if (locked !== undefined && locked.objects !== pin.objects && !hadHash(locked.objects))
    throw explainChange(locked, pin);
  return { manifests, lookedUp, pin: locked ?? pin };
}

/** Has no path, because the lock file is the same in any folder, and no query, which may be a credential. */
function describeSource(item: RecipeChart): string {
  if (sourceOf(item) === 'path') return 'local';
  return [item.repository, item.chart, item.version]
    .flatMap((part) => part?.replace(/\?.*/s, '') ?? [])
    .join(' ');
}

async function checkVersion(chart: RecipeChart, file: string, helm: Helm): Promise<void> {
  if (chart.version === undefined || !['path', 'url'].includes(sourceOf(chart))) return;
  const found = /^version: v?(.*)$/m.exec(await helm.run(['show', 'chart', file]))?.[1];
  if (found !== chart.version.replace(/^v/, ''))
    throw new BuildError(
      'recipe',
      `the chart has the version ${found}, not ${chart.version}: correct or remove "version".`,
    );
}

async function renderChecked(release: Release, file: string, helm: Helm, context: ApplicationContext) {
  const { chart, asHelm } = release;
  const defaults = chart.values === undefined ? '' : await helm.run(['show', 'values', file]);
  const values = await readValues(chart, { asHelm, defaults }, context);
  const renderer = await openRenderer(
    release,
    file,
    values.map(({ text }) => text),
    helm,
  );
  const all = await renderer.install(0);
  const install = await settleChart(renderer.install, release).catch((error: unknown) => {
    // A misspelt name in `omit` may be why a random value is still there.
    checkOmitted(all, chart);
    throw error;
  });
  const upgrade = hasUpgrades(chart) ? await renderUpgrade(renderer, install, release, context) : null;
  checkOmitted([...all, ...(upgrade?.rendered ?? [])], chart);
  const generated = differingFields(all, await renderer.install(1), release);
  const lookedUp: string[] = [];
  for (const probe of [renderer.installAt, ...(upgrade ? [upgrade.probe] : [])])
    lookedUp.push(...(await checkNotCopied(probe, release, generated, context.warn)));
  warnOfLeftOutHooks(all, chart, context.warn);
  if (install.objects.length === 0)
    context.fault('the chart has no objects: check its values, or take it out of the recipe.');
  const hasEffect = (text: string) =>
    renderer
      .installWith(text)
      .then((other) => install.differsFrom(other) || (upgrade?.isChangedBy(text) ?? false))
      .catch(() => true);
  if (values.length > 0)
    for (const sentence of await findMisspelt(values, defaults, hasEffect)) context.fault(sentence);
  const merged = upgrade ? mergeForms(install.objects, upgrade, chart) : install.objects;
  const objects = asRelease(merged, chart, renderer.isInCrds);
  const kept = withKeptFields(objects, chart, upgrade?.kept ?? new Map());
  return {
    lookedUp,
    // The marks are not part of the hash, so a new kind of mark leaves lock files valid.
    hash: hashOfObjects(objects),
    // The hash in a lock file may count the first files of crds/ as templates, if they begin with `---`.
    hadHash: (hash: string): boolean =>
      merged
        .filter(renderer.isInCrds)
        .some(
          (_, last, all) =>
            hashOfObjects(asRelease(merged, chart, (one) => all.indexOf(one) > last)) === hash,
        ),
    manifests: [
      ...(hasUpgrades(chart) ? kept.map((one) => withHelmsRepeats(one, chart)) : kept),
      ...releaseOmitted(all, release, context.warn),
    ],
  };
}

function hasUpgrades({ hooks, upgrades }: RecipeChart): boolean {
  return hooks !== 'apply' && upgrades !== 'as-install';
}

function explainChange(locked: ChartLock, now: ChartLock): BuildError {
  const remedy =
    locked.digest !== now.digest
      ? 'restore the chart’s files'
      : `restore the values${locked.helm === now.helm ? '' : `, use Helm ${locked.helm} instead of ${now.helm}`}`;
  return new BuildError(
    'lock',
    `the chart’s objects differ from those of the lock file: ${remedy}, or build without --lock.`,
  );
}

type Manifests = readonly ParsedManifest[];

function warnOfLeftOutHooks(all: Manifests, { omit }: RecipeChart, warn: (text: string) => void): void {
  const names = all
    .filter(({ object }) => isLeftOutHook(object) && !omit.includes(titleOf(object)))
    .map(({ object }) => `${titleOf(object)} (${eventsOf(object).join(', ')})`);
  if (names.length > 0) warn(`these hooks never run, and are left out: ${names.join(', ')}`);
}

/**
 * Marks the objects that the cluster applies in Helm's order. Namespaces and the folder crds/ wait for no
 * hook. @throws BuildError if a hook shares its name with another object, because a list has each object only
 * once
 */
function asRelease(
  all: Manifests,
  chart: RecipeChart,
  isInCrds: (one: ParsedManifest) => boolean,
): Manifests {
  if (chart.hooks === 'apply' || !all.some((one) => isHook(one) || hasForms(one.object))) return all;
  const byName = Map.groupBy(all, ({ object }) => idOf(object, chart.namespace));
  const repeated = [...byName.values()].filter((same) => same.length > 1 && same.some(isHook));
  if (repeated.length > 0)
    throw new BuildError(
      'recipe',
      `these hooks cannot run in Helm’s order, because the chart has several forms of each: ${repeated.map(([one]) => titleOf(one!.object)).join(', ')}. Switch them off in the values, or name them in "omit" and put one form under "manifests", or set "hooks" to skip or apply.`,
    );
  return all.map((one) =>
    one.object.kind === 'Namespace' || isInCrds(one)
      ? one
      : annotate(one, helmReleaseAnnotation, `${chart.namespace}/${chart.name}`),
  );
}
