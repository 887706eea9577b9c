/**
 * Installs and upgrades charts with Helm and through a recipe, and compares the sites: during each hook, and
 * after each version. `TRIVET_CHART_PAIRS` names a folder with further pairs. It has a folder for each chart,
 * with the versions `1/` and `2/` and optionally a `values.yaml`.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { eventsOf } from '../../../runtime/components/manifests/objects/annotations.ts';
import { objectsIn } from '../../../runtime/components/manifests/read/manifest-list.ts';
import { isSet, objectAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import type { PreviousVersion } from './previous/compare-versions.ts';
import { type History, type Objects, openChartSite } from './testing/chart-site.ts';
import { compareSites, findLostValues, type Sites } from './testing/compare-sites.ts';
import { ledgerChart } from './testing/ledger-chart.ts';
import { objectsOf, openProject } from './testing/open-project.ts';

t.setTimeout(0);
const skip = spawnSync('sh', ['-c', 'command -v helm']).status !== 0 && 'needs helm on the PATH';
const options = { skip, timeout: 1_800_000 };
const pairs = process.env.TRIVET_CHART_PAIRS ?? '';

await t.test('a small chart gives the same objects as with Helm', options, (t) => {
  const project = openProject(t);
  project.write({ ...ledgerChart(1), ...ledgerChart(2) });
  return comparePair(t, project.directory, project);
});

for (const name of pairs === '' ? [] : readdirSync(pairs))
  await t.test(`${name} gives the same objects as with Helm`, options, (t) =>
    comparePair(t, path.resolve(pairs, name)),
  );

async function comparePair(t: Test, folder: string, { at, resolve } = openProject(t)): Promise<void> {
  const [helm, otherHelm, recipe] = [
    await openChartSite(t, at('a')),
    await openChartSite(t, at('b')),
    await openChartSite(t, at('c')),
  ];
  const values = [path.join(folder, 'values.yaml')].filter(existsSync);
  const run = async (version: string, previous?: PreviousVersion) => {
    const chart = path.join(folder, version);
    const resolved = await resolve(
      `strict: true\ncharts: ${JSON.stringify([{ name: 'app', chart, values }])}`,
      { previous },
    );
    for (const warning of resolved.warnings) t.comment(warning);
    const objects = objectsIn(JSON.stringify({ items: objectsOf(resolved) }));
    const words = [
      previous ? 'upgrade' : 'install',
      'app',
      chart,
      '--disable-openapi-validation',
      ...values.flatMap((file) => ['--values', file]),
    ];
    const histories = {
      helm: await helm.helm(words),
      otherHelm: await otherHelm.helm(words),
      recipe: await recipe.apply({ origin: version, objects }),
    };
    const deleted = resolved.removals?.deleted.map(({ object }) => object) ?? [];
    return { objects, deleted, sites: compareHistories(t, `version ${version}`, histories, deleted) };
  };
  const first = await run('1');
  const second = await run('2', { file: '1', objects: first.objects, isNamed: true });
  t.strictSame(findLostValues(first.sites, second.sites), [], 'keeps the random values that Helm keeps');
  const gone = Object.keys(first.sites.recipe).filter((key) => !(key in second.sites.recipe));
  t.strictSame(second.deleted.toSorted(), gone.sort(), 'the check has foreseen what is deleted');
}

function compareHistories(
  t: Test,
  title: string,
  histories: Readonly<Record<keyof Sites, History>>,
  deleted: readonly string[],
): Sites {
  const { helm, otherHelm, recipe } = histories;
  const runsOf = ({ hooks, jobs }: History) => ({ hooks: hooks.map(({ name }) => name), jobs });
  t.strictSame(runsOf(recipe), runsOf(helm), `${title} runs ${JSON.stringify(runsOf(helm))}`);
  const compare = (moment: string, pick: (history: History) => Objects, late: readonly string[]): Sites => {
    const sites = { helm: pick(helm), otherHelm: pick(otherHelm), recipe: pick(recipe) };
    const { '': unexpected = [], ...known } = Object.groupBy(compareSites(sites), (line) =>
      explain(line, sites, late),
    );
    for (const [reason, lines] of Object.entries(known)) t.comment(`documented: ${reason}: ${lines?.length}`);
    t.strictSame(unexpected, [], `${title}, ${moment}`);
    return sites;
  };
  for (const [index, { name }] of helm.hooks.entries())
    compare(`while ${name} runs`, ({ hooks }) => hooks[index]?.objects ?? {}, deleted);
  return compare('at the end', ({ objects }) => objects, []);
}

/**
 * Returns the difference of docs/manifests.md#helm-charts-and-kustomize that explains a line; '' if none
 * does.
 * @param late the objects that the update has yet to delete
 */
function explain(line: string, { helm }: Sites, late: readonly string[]): string {
  const [key = '', what] = line.split(': ');
  const object = helm[key];
  if (what === 'only the recipe has it' && late.includes(key))
    return 'objects are deleted after the last hook';
  const expires = eventsOf(object).length > 0 && isSet(object, 'spec', 'ttlSecondsAfterFinished');
  if (expires && (what === 'only Helm has it' || what === 'spec.ttlSecondsAfterFinished'))
    return 'a hook that expires is deleted at the end of its step';
  const labels = objectAt(object, 'metadata', 'labels');
  if (what?.startsWith('metadata.labels.') && 'batch.kubernetes.io/controller-uid' in labels)
    return 'a hook without labels does not get those of its pods';
  return '';
}
