/** Renders one chart with `helm template`, and makes sure that another build gets the same objects. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fullVersions, servedRelease } from '../../../runtime/base/kubernetes-release.ts';
import type { ParsedManifest } from '../../../runtime/components/manifests/parse/parse-manifests.ts';
import { BuildError } from '../../build-error.ts';
import { cacheKey } from '../../cache/cache.ts';
import { temporaryDirectory } from '../../cache/temporary.ts';
import type { ChartLock } from '../../packages/lock.ts';
import { type RecipeChart, sourceOf } from '../../recipe/charts-schema.ts';
import { kindsWith } from '../api-kinds.ts';
import { type ApplicationContext, notLocked } from '../context.ts';
import { asRelease, warnOfLeftOutHooks, withUpgradeHooks } from './chart-hooks.ts';
import { checkOmitted, keptObjects, refuseRandom } from './chart-objects.ts';
import { findMisspelt, readValues } from './chart-values.ts';
import { fetchChart } from './fetch-chart.ts';
import { type Helm, openHelm } from './helm.ts';
import { hashOfObjects, outputReader } from './run-renderer.ts';

export interface Release {
  readonly chart: RecipeChart;
  /** The chart's place in the recipe. */
  readonly place: string;
  /** The chart sees the kinds that these objects define. */
  readonly earlier: readonly ParsedManifest[];
}

/** With another zone, a chart that prints the time differs even within one second. */
const otherTimeZone = 'Pacific/Kiritimati';

export async function renderChart(
  release: Release,
  context: ApplicationContext,
): Promise<{ readonly manifests: readonly ParsedManifest[]; readonly pin: ChartLock }> {
  const { chart } = release;
  const [name, source] = [`${chart.namespace}/${chart.name}`, describeSource(chart)];
  const locked = context.lock?.charts?.find((one) => one.name === name && one.source === source);
  if (context.lock !== null && locked === undefined) throw notLocked();
  await using work = await temporaryDirectory(context.cache, 'building');
  const helm = await openHelm(work.directory, context.environment);
  const { file, digest } = await fetchChart(chart, locked?.digest ?? null, helm, context);
  await checkVersion(chart, file, helm);
  const manifests = await renderChecked(release, file, helm, context);
  const pin = { name, source, digest, helm: helm.version, objects: hashOfObjects(manifests) };
  if (locked !== undefined && locked.objects !== pin.objects) throw explainChange(locked, pin);
  return { manifests, pin: locked ?? pin };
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

async function renderChecked(
  { chart, place, earlier }: Release,
  file: string,
  helm: Helm,
  context: ApplicationContext,
): Promise<readonly ParsedManifest[]> {
  const values = await readValues(chart, context);
  const read = outputReader(place);
  const render = async (
    known: readonly ParsedManifest[],
    more: readonly string[] = [],
    timeZone?: string,
  ) => {
    const files = await valueWords([...values.map(({ text }) => text), ...more], helm);
    const words = [...templateWords(chart, file, known), ...files];
    const ofInstall = read(await helm.run(words, timeZone).catch(addAdvice));
    if (chart.hooks !== 'run') return ofInstall;
    // Some charts refuse to render an upgrade, because `lookup` does not find their Secrets.
    return withUpgradeHooks(
      ofInstall,
      await helm.run([...words, '--is-upgrade'], timeZone).then(read, () => ofInstall),
    );
  };
  const first = await render(earlier);
  // Helm installs the folder crds/ before it renders the templates.
  const isInCrds = ({ placeOf }: ParsedManifest): boolean =>
    /^(?!.*\/templates\/).*[ /]crds\//.test(placeOf().slice(place.length));
  const own = first.filter(isInCrds);
  const known = [...earlier, ...own];
  const all = own.length === 0 ? first : await render(known);
  checkOmitted(all, chart);
  warnOfLeftOutHooks(all, chart, context.warn);
  const kept = keptObjects(all, chart);
  const hash = hashOfObjects(kept);
  const again = keptObjects(await render(known, [], otherTimeZone), chart);
  if (hashOfObjects(again) !== hash) throw refuseRandom(kept, again);
  if (kept.length === 0)
    context.fault('the chart has no objects: check its values, or take it out of the recipe.');
  const hasEffect = (text: string) =>
    render(known, [text]).then(
      (other) => hashOfObjects(keptObjects(other, chart)) !== hash,
      () => true,
    );
  if (values.length > 0)
    for (const sentence of await findMisspelt(values, await helm.run(['show', 'values', file]), hasEffect))
      context.fault(sentence);
  return asRelease(kept, chart, isInCrds);
}

function templateWords(
  { name, namespace, hooks }: RecipeChart,
  file: string,
  known: readonly ParsedManifest[],
): readonly string[] {
  const versions = kindsWith(known.map(({ object }) => object)).flatMap(({ apiVersion, kind }) => [
    apiVersion,
    `${apiVersion}/${kind}`,
  ]);
  return [
    'template',
    name,
    file,
    `--namespace=${namespace}`,
    '--include-crds',
    '--skip-tests',
    `--kube-version=v${fullVersions[servedRelease()]}`,
    ...(hooks === 'skip' ? ['--no-hooks'] : []),
    ...[...new Set(versions)].map((version) => `--api-versions=${version}`),
  ];
}

async function valueWords(texts: readonly string[], { directory }: Helm): Promise<readonly string[]> {
  const words: string[] = [];
  for (const text of texts) {
    const file = path.join(directory, `${cacheKey(text)}.yaml`);
    await writeFile(file, text, { mode: 0o600 });
    // Helm reads this option as a line of CSV.
    words.push(`--values="${file.replaceAll('"', '""')}"`);
  }
  return words;
}

function addAdvice({ code, message }: BuildError): never {
  const advice = message.includes('requires kubeVersion')
    ? `Trivet has Kubernetes ${fullVersions[servedRelease()]}: choose a version of the chart that supports it.`
    : message.includes('missing in charts/')
      ? 'Run "helm dependency build" in the chart’s folder.'
      : 'Correct the values or the chart.';
  throw new BuildError(code, `${message}\n${advice}`);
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
