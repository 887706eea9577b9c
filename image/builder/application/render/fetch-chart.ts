/** Provides a chart as a local folder or archive. Downloads are kept in the cache, under their digests. */
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { isHidden } from '../../../../runtime/components/manifests/read/parse/list-manifests.ts';
import { parseReference } from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { BuildError } from '../../../base/build-error.ts';
import { digestOf } from '../../containers/write-image.ts';
import { sha256OfFile } from '../../disk/write-disk.ts';
import { type RecipeChart, sourceOf } from '../../recipe/charts-schema.ts';
import {
  blobFile,
  hasBlob,
  notCached,
  recallTag,
  rememberTag,
  storeBlob,
} from '../../registry/blob-store.ts';
import { parseManifest } from '../../registry/manifest.ts';
import { Repository } from '../../registry/repository.ts';
import type { ApplicationContext } from '../context.ts';
import type { Helm } from './helm.ts';

export interface FetchedChart {
  readonly file: string;
  /** The digest of the registry's manifest, of the archive, or of the folder's files. */
  readonly digest: string;
}

const chartTypes = ['application/vnd.cncf.helm.chart.content.v1.tar+gzip', 'application/tar+gzip'];

/** @param locked the digest in the lock file */
export function fetchChart(
  chart: RecipeChart,
  locked: string | null,
  helm: Helm,
  context: ApplicationContext,
): Promise<FetchedChart> {
  const source = sourceOf(chart);
  if (source === 'path') return readLocal(path.resolve(context.directory, chart.chart));
  return source === 'registry'
    ? fromRegistry(chart, locked, context)
    : fromServer(chart, locked, helm, context);
}

async function readLocal(file: string): Promise<FetchedChart> {
  const isFile = async (name: string) => (await stat(name).catch(() => null))?.isFile() === true;
  if (await isFile(file)) return { file, digest: `sha256:${await sha256OfFile(file)}` };
  if (!existsSync(path.join(file, 'Chart.yaml')))
    throw new BuildError(
      'recipe',
      `${file} is neither an archive nor a folder with Chart.yaml: correct the path, which is relative to the recipe, or set "repository".`,
    );
  const lines: string[] = [];
  for (const name of (await readdir(file, { recursive: true })).sort())
    if (!isHidden(name) && (await isFile(path.join(file, name))))
      lines.push(`${await sha256OfFile(path.join(file, name))}  ${name}\n`);
  return { file, digest: digestOf(lines.join('')) };
}

async function fromRegistry(
  { chart, version = '' }: RecipeChart,
  locked: string | null,
  context: ApplicationContext,
): Promise<FetchedChart> {
  const repository = new Repository(parseReference(chart.slice('oci://'.length)), context);
  // Tags cannot contain a plus sign, so Helm writes an underscore.
  const digest = locked ?? (await repository.resolveTag(version.replaceAll('+', '_')));
  await repository.fetchManifest(digest);
  const manifest = parseManifest(await readFile(blobFile(context.cache, digest)));
  const layer =
    'layers' in manifest
      ? manifest.layers?.find(({ mediaType }) => chartTypes.includes(mediaType))
      : undefined;
  if (layer === undefined)
    throw new BuildError(
      'recipe',
      `${chart} is not a Helm chart: correct the name. Container images belong under "images".`,
    );
  await repository.fetchBlob(layer);
  return { file: blobFile(context.cache, layer.digest), digest };
}

async function fromServer(
  chart: RecipeChart,
  locked: string | null,
  helm: Helm,
  { cache, offline }: ApplicationContext,
): Promise<FetchedChart> {
  const name = JSON.stringify([chart.repository, chart.chart, chart.version]);
  const known = locked ?? (offline ? await recallTag(cache, name) : null);
  if (known !== null && hasBlob(cache, known)) return { file: blobFile(cache, known), digest: known };
  if (offline) throw notCached();
  const output = await mkdtemp(path.join(helm.directory, 'chart-'));
  await helm
    .run(['pull', ...(await pullWords(chart, helm)), '--destination', output])
    .catch((error: BuildError) => {
      throw new BuildError(
        'recipe',
        `${error.message}\nCheck the address, the name and the version. For a private repository, run "helm repo add" with your login first.`,
      );
    });
  const bytes = await readFile(path.join(output, ...(await readdir(output))));
  const digest = digestOf(bytes);
  if (locked !== null && digest !== locked)
    throw new BuildError(
      'lock',
      `the chart now has the digest ${digest}, but the lock file has ${locked}: to take the changed chart, build without --lock.`,
    );
  await storeBlob(cache, { digest, size: bytes.length }, [bytes]);
  await rememberTag(cache, name, digest);
  return { file: blobFile(cache, digest), digest };
}

/** Helm uses a saved login and CA only if the repository is called by its saved name. */
async function pullWords(
  { chart, repository, version }: RecipeChart,
  helm: Helm,
): Promise<readonly string[]> {
  if (repository === undefined) return [chart];
  // Some versions fail if the list is empty.
  const saved: readonly { name: string; url: string }[] = await helm
    .run(['repo', 'list', '--output=json'])
    .then(JSON.parse)
    .catch(() => []);
  const own = saved.find(({ url }) => url.replace(/\/$/, '') === repository.replace(/\/$/, ''));
  if (own === undefined) return [chart, `--repo=${repository}`, `--version=${version}`];
  await helm.run(['repo', 'update', own.name]);
  return [`${own.name}/${chart}`, `--version=${version}`];
}
