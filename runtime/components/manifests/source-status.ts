/**
 * Writes into a source's inventory whether the source can be fetched, and reads the warnings for
 * `trivet status` from all inventories.
 */
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { imageInventory, inventoryOf, inventoryRef, namespace, problemsIn } from './inventory.ts';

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
  await write(client, name, { label: name, text: problem ?? upToDate });
}

/** Marks the inventories of sources that are not in `names`, so that their problems are no longer shown. */
export async function retireSourcesExcept(client: ApiClient, names: readonly string[]): Promise<void> {
  for (const name of await reportedSources(client))
    if (!names.includes(name)) await write(client, name, { label: null, text: removed });
}

async function write(
  client: ApiClient,
  name: string,
  { label, text }: { readonly label: string | null; readonly text: string },
): Promise<void> {
  const ref = inventoryRef(inventoryOf(name));
  const before = await client.find(ref);
  if (
    stringAt(before, 'data', 'source') === text &&
    (before?.metadata.labels?.[sourceLabel] ?? null) === label
  )
    return;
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

/** Returns a sentence for each source that cannot be fetched, and for each object that is not applied. */
export async function readWarnings(client: ApiClient): Promise<readonly string[]> {
  const ofImage = await client.find(inventoryRef(imageInventory));
  const warnings = [...describeObjects('the manifests', problemsIn(ofImage))];
  for (const name of await reportedSources(client)) {
    const inventory = await client.find(inventoryRef(inventoryOf(name)));
    const state = stringAt(inventory, 'data', 'source');
    if (state !== '' && state !== upToDate) warnings.push(describeSource(name, state));
    warnings.push(...describeObjects(`the manifests "${name}"`, problemsIn(inventory)));
  }
  return warnings;
}

export function describeSource(name: string, problem: string): string {
  const [first, ...more] = problem.split('\n');
  const rest = more.length === 0 ? '' : ` (more in the ConfigMap ${namespace}/${inventoryOf(name)})`;
  return `The manifests "${name}" stay as they are: ${first}${rest}`;
}

export function describeObjects(title: string, problems: readonly string[]): readonly string[] {
  const more = problems.length - maxWarnings;
  return [
    ...problems.slice(0, maxWarnings).map((problem) => `Not applied from ${title}: ${problem}`),
    ...(more > 0 ? [`${more} more objects of ${title} are not applied.`] : []),
  ];
}
