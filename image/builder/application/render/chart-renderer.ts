/** Runs `helm template` for one chart, as an installation or as an upgrade. */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fullVersion } from '../../../../runtime/base/kubernetes-version.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { BuildError } from '../../../base/build-error.ts';
import { cacheKey } from '../../../base/cache/cache.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { findKind, kindsWith } from '../api-kinds.ts';
import type { Rendering } from './generated/varying-fields.ts';
import type { Helm } from './helm.ts';
import { type Lookup, serveLookups } from './lookup-server.ts';
import { outputReader } from './run-renderer.ts';

export interface ChartSource {
  readonly chart: RecipeChart;
  /** The chart's place in the recipe. */
  readonly place: string;
  /** The chart sees the kinds that these objects define. */
  readonly earlier: Rendering;
}

export interface ChartRenderer {
  /** Each sample is rendered once, and has its own random values. */
  readonly install: (sample: number) => Promise<Rendering>;
  readonly installWith: (values: string) => Promise<Rendering>;
  /** @param site the objects that `lookup` finds */
  readonly upgrade: (
    sample: number,
    site: readonly Manifest[],
    values?: string,
  ) => Promise<{ readonly objects: Rendering; readonly lookups: readonly Lookup[] }>;
  /** Renders the installation, while `lookup` finds these objects. */
  readonly installAt: (site: readonly Manifest[]) => ReturnType<ChartRenderer['upgrade']>;
  readonly isInCrds: (one: ParsedManifest) => boolean;
}

/** With another zone, a chart that prints the time differs even within one second. */
const zoneOf = (sample: number): string => (sample === 1 ? 'Pacific/Kiritimati' : 'UTC');

export async function openRenderer(
  { chart, place, earlier }: ChartSource,
  file: string,
  values: readonly string[],
  helm: Helm,
): Promise<ChartRenderer> {
  const read = outputReader(place);
  const files = await valueWords(values, helm);
  const known = [...earlier];
  const run = async (
    sample: number,
    more: string | undefined,
    words: readonly string[] = [],
    server?: string,
  ) => {
    const all = [
      ...templateWords(chart, file, known),
      ...files,
      ...(await valueWords(more ? [more] : [], helm)),
      ...words,
    ];
    return await helm.run(all, { TZ: zoneOf(sample), ...(server && { HELM_KUBEAPISERVER: server }) });
  };
  const render = async (sample: number, more?: string) => read(await run(sample, more).catch(addAdvice));
  // Helm installs the folder crds/ before it renders the templates.
  const isInCrds = ({ placeOf }: ParsedManifest): boolean =>
    /^(?!.*\/templates\/).*[ /]crds\//.test(placeOf().slice(place.length));
  const first = await render(0);
  known.push(...first.filter(isInCrds));
  const samples = known.length === earlier.length ? [Promise.resolve(first)] : [];
  const install = (sample: number): Promise<Rendering> => {
    samples[sample] ??= render(sample);
    return samples[sample];
  };
  const renderAt = async (
    form: readonly string[],
    sample: number,
    site: readonly Manifest[],
    more?: string,
  ) => {
    const kinds = kindsWith(known.map(({ object }) => object));
    // Helm 4 refuses objects of kinds that the server lacks.
    const used = (await install(0)).flatMap(({ object }) =>
      findKind(kinds, object) ? [] : { ...object, namespaced: true },
    );
    using server = await serveLookups([...kinds, ...used], site);
    const words = [...form, '--dry-run=server', '--disable-openapi-validation'];
    return { objects: read(await run(sample, more, words, server.url)), lookups: server.lookups };
  };
  return {
    install,
    installWith: (more) => render(0, more),
    upgrade: (...rest) => renderAt(['--is-upgrade'], ...rest),
    installAt: (site) => renderAt([], 0, site),
    isInCrds,
  };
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
    `--kube-version=v${fullVersion}`,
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
    ? `Trivet has Kubernetes ${fullVersion}: choose a version of the chart that supports it.`
    : message.includes('missing in charts/')
      ? 'Run "helm dependency build" in the chart’s folder.'
      : 'Correct the values or the chart.';
  throw new BuildError(code, `${message}\n${advice}`);
}
