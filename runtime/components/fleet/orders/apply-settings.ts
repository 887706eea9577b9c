/** Writes the site's name, its labels and the published settings into the cluster's settings. */
import { isDeepStrictEqual } from 'node:util';
import { asOperator } from '../../../admin/as-operator.ts';
import { askAgent, isAdminError } from '../../../admin/client.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { formatLabels } from '../declaration.ts';
import type { SiteKey } from '../format/site-key.ts';
import { type Accepted, readRecord, writeRecord } from '../own-objects.ts';
import { namesIn, planSettings } from './plan-settings.ts';

const ownKey = 'addons.fleet';

/** Records a refused setting, and goes on with the others. Rejects if the cluster does not answer. */
export async function applySettings(
  client: ApiClient,
  socket: string,
  key: SiteKey,
  accepted: Accepted | null,
): Promise<void> {
  const before = await readRecord(client);
  const listed = await askAgent(socket, 'settings', { action: 'list' });
  const current = Object.fromEntries(listed.settings.map((one) => [one.key, one.value]));
  const { revision, settings, labels } = accepted ?? {
    revision: 0,
    settings: {} as Accepted['settings'],
    labels: key.labels,
  };
  // A machine that joins later without a bundle needs `enabled` too.
  const own = {
    ...(ownKey in current ? {} : { enabled: true }),
    site: key.name,
    labels: formatLabels(labels),
  };
  const wanted = { ...settings, [ownKey]: { ...(settings[ownKey] ?? {}), ...own } };
  // A site with a new key keeps its settings until it gets a configuration for that key.
  const owned = accepted === null ? before.owned : namesIn(settings);
  // Record new names first, so that the next leader can unset them if this one fails halfway.
  if (owned.some((name) => !before.owned.includes(name)))
    await writeRecord(client, { ...before, owned: [...new Set([...before.owned, ...owned])] });
  const problems: string[] = [];
  await asOperator({ socket, operator: `fleet revision ${revision}` }, async (agent) => {
    for (const change of planSettings(current, wanted, accepted === null ? [] : before.owned))
      await agent.request('settings', change).catch((error: unknown) => {
        if (!isAdminError(error) || error.reason !== 'invalid') throw error;
        problems.push(`The fleet’s setting ${change.key} is not applied: ${error.message}`);
      });
  });
  const after = { revision, owned, problems };
  if (!isDeepStrictEqual(after, before)) await writeRecord(client, after);
}
