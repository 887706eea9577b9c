/**
 * Writes into a source's inventory whether the source can be fetched, and reads the problems for
 * `trivet status` from all inventories.
 */

import { redact } from '../../../base/logging/redact.ts';
import { headed, type Problem, problemOf } from '../../../base/problems/problem.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { readDroppedClaims } from '../apply/dropped-claims.ts';
import { imageInventory, inventoryOf, inventoryRef, namespace, problemsIn } from '../apply/inventory.ts';
import { isAboutSecret } from '../objects/object-key.ts';
import { subjectOfKey } from '../objects/workloads.ts';
import { releaseProblems } from '../state/release-problems.ts';
import { removeTrial, trialStateIn } from '../state/stored-trial.ts';
import { trialRef } from '../state/verdicts.ts';
import { aspectOf } from '../trial/observation.ts';

/** An inventory has this label as long as its source is configured. The value is the source's name. */
const sourceLabel = 'trivet/manifests-source';
const upToDate = 'The source is up to date.';
const removed = 'The source is no longer configured. Its objects stay.';
/**
 * `trivet status` shows at most this many unapplied objects for each source. The inventory lists all of them.
 */
const maxWarnings = 5;

/**
 * Writes only if the state has changed. Rejects with `ApiError`.
 * @param problem null if the source is up to date
 */
export async function reportSource(client: ApiClient, name: string, problem: string | null): Promise<void> {
  // Viewers can read the inventory, but not the source's URL.
  await write(client, name, { label: name, text: redact(problem ?? upToDate) });
}

/** Marks the inventories of sources that are not in `names`, so that their problems are no longer shown. */
export async function retireSourcesExcept(client: ApiClient, names: readonly string[]): Promise<void> {
  for (const name of await reportedSources(client))
    if (!names.includes(name)) {
      await removeTrial(client, inventoryOf(name));
      await write(client, name, { label: null, text: removed });
    }
}

async function write(
  client: ApiClient,
  name: string,
  { label, text }: { readonly label: string | null; readonly text: string },
): Promise<void> {
  const ref = inventoryRef(inventoryOf(name));
  const before = await client.find(ref);
  if (before?.data?.source === text && (before.metadata.labels?.[sourceLabel] ?? null) === label) return;
  if (before === null) {
    const metadata = { name: ref.name, namespace };
    await client.create(ref, { apiVersion: 'v1', kind: 'ConfigMap', metadata });
  }
  const body = { metadata: { labels: { [sourceLabel]: label } }, data: { source: text } };
  await client.patch(ref, { kind: 'merge', body });
}

export async function reportedSources(client: ApiClient): Promise<readonly string[]> {
  const { items } = await client.list({ ...resources.configMaps, namespace, metadataOnly: true });
  return items.flatMap(({ metadata }) => metadata.labels?.[sourceLabel] ?? []);
}

/** Returns the problems of the image's list, and of each source, and the claims that any list has dropped. */
export async function readProblems(client: ApiClient): Promise<readonly Problem[]> {
  const problems = [...(await readListProblems(client, imageInventory, 'image', 'the manifests'))];
  for (const name of await reportedSources(client)) {
    const state = (await client.find(inventoryRef(inventoryOf(name))))?.data?.source;
    if (state && state !== upToDate) problems.push(sourceProblem(name, state));
    problems.push(
      ...(await readListProblems(client, inventoryOf(name), listNameOf(name), `the manifests "${name}"`)),
    );
  }
  return [...problems, ...(await readDroppedClaims(client))];
}

/** Returns the name by which `trivet update rollback` knows a source. */
export function listNameOf(source: string): string {
  return ['image', 'fleet'].includes(source) ? `source/${source}` : source;
}

export function sourceProblem(name: string, problem: string): Problem {
  const [first, ...more] = problem.split('\n');
  const rest = more.length === 0 ? '' : ` (more in the ConfigMap ${namespace}/${inventoryOf(name)})`;
  const text = headed(`The manifests "${name}" stay as they are: ${first}${rest}`);
  return problemOf('SourceNotFetched', `Source ${name}`, { ...text, isOfUplink: true });
}

/** Returns the failed releases of one list, and its objects that are not applied. */
export async function readListProblems(
  client: ApiClient,
  inventory: string,
  name: string,
  title: string,
): Promise<readonly Problem[]> {
  const state = trialStateIn(await client.find(trialRef(inventory)));
  const lines = problemsIn(await client.find(inventoryRef(inventory)));
  const problems = lines.slice(0, maxWarnings).map((line) => {
    const [key = ''] = line.split(': ');
    return problemOf('ManifestNotApplied', aspectOf(subjectOfKey(key), 'manifest'), {
      ...headed(`Not applied from ${title}: ${line}`),
      ...(isAboutSecret(key) && { redactedTitle: `Not applied from ${title}: ${key}.` }),
    });
  });
  const more = lines.length - maxWarnings;
  if (more > 0)
    problems.push(
      problemOf(
        'ManifestNotApplied',
        `Manifests ${name}`,
        `${more} more objects of ${title} are not applied.`,
      ),
    );
  return [...(state ? releaseProblems(state, name) : []), ...problems];
}
