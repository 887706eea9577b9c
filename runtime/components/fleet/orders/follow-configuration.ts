/**
 * Polls the site's configuration, and keeps the last accepted one applied. It is stored in the cluster first,
 * so that the next leader can go on without the bucket, and can refuse an older one.
 */

import { isDeepStrictEqual } from 'node:util';
import { asOperator } from '../../../admin/as-operator.ts';
import { askAgent, isAdminError } from '../../../admin/client.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { Semaphore } from '../../../kubernetes/node/pods/semaphore.ts';
import { Pace } from '../../bucket/pace.ts';
import { isClockSet } from '../../certificates/clock-is-set.ts';
import type { Term } from '../../component.ts';
import { fleetInventory, imageInventory, inventoryOf } from '../../manifests/apply/inventory.ts';
import { reportedSources } from '../../manifests/read/source-status.ts';
import { startTask, type Task } from '../../manifests/read/start-task.ts';
import type { Stored, StoredList } from '../../manifests/read/stored-list.ts';
import { runManifests } from '../../manifests/run-manifests.ts';
import type { TrialSite } from '../../manifests/trial/trial-site.ts';
import { formatLabels } from '../declaration.ts';
import { originOf } from '../format/orders.ts';
import type { SiteKey } from '../format/site-key.ts';
import type { ImageKeeper } from '../images/image-keeper.ts';
import { type Accepted, isAcceptedBy, openAccepted, readRecord, writeRecord } from '../own-objects.ts';
import type { SiteAccess } from '../site-identity.ts';
import { closedWindowOf } from './closed-window.ts';
import { ConfigurationSource } from './configuration-source.ts';
import { readRevisions } from './plan-revisions.ts';
import { namesIn, planSettings } from './plan-settings.ts';
import { settingsInForce, triedSettings } from './tried-settings.ts';

interface FollowOptions {
  readonly socket: string;
  readonly site: TrialSite;
  readonly images: ImageKeeper;
  /** The manifests wait for this. */
  readonly ready?: Promise<void>;
  readonly intervalSeconds: () => number;
}

const ownKey = 'addons.fleet';

export class ConfigurationFollower {
  readonly #context: Term & FollowOptions;
  readonly #store: StoredList<Accepted>;
  readonly #polls: Pace;
  readonly #writes: Pace;
  readonly #turns = new Semaphore(1);
  readonly #source: ConfigurationSource;
  #kept: {
    readonly site: SiteAccess;
    readonly stored: Stored<Accepted> | null;
    readonly task: Task | null;
  } | null = null;

  constructor(context: Term & FollowOptions) {
    this.#context = context;
    this.#store = openAccepted(context.client);
    this.#source = new ConfigurationSource(context);
    this.#polls = new Pace(context.clock, context.intervalSeconds);
    this.#writes = new Pace(context.clock, context.intervalSeconds);
  }

  get problem(): string | null {
    return this.#polls.problem ?? this.#writes.problem;
  }

  /** Rejects with `ApiError`. */
  async step(site: SiteAccess, isUrgent = false): Promise<void> {
    await this.#polls.run(site, () => this.#source.poll(site), { isUrgent });
    const found = await this.#store.read();
    if (this.#context.signal.aborted) return;
    const stored = found && isAcceptedBy(found.about, site.key) ? found : null;
    if (stored !== null) void this.#context.images.step(site.bucket, stored.about.images ?? []);
    if (stored !== this.#kept?.stored || site !== this.#kept.site) {
      await this.#kept?.task?.stop();
      this.#kept = { site, stored, task: stored && this.#keepApplied(site, stored) };
    }
    await this.#writes.run(this.#kept, () => this.#writeSettings(site.key, stored?.about ?? null));
  }

  #writeSettings(key: SiteKey, accepted: Accepted | null): Promise<void> {
    const { client } = this.#context;
    return this.#turns.take(async () =>
      applySettings(
        client,
        this.#context.socket,
        key,
        accepted && { ...accepted, settings: await settingsInForce(client, accepted.settings) },
      ),
    );
  }

  #keepApplied({ key, bucket }: SiteAccess, { about, objects }: Stored<Accepted>): Task {
    const { client, site, clock } = this.#context;
    const list = {
      objects,
      mayBeEmpty: true,
      settings: triedSettings(about.settings),
    };
    const inventories = async () => [imageInventory, ...(await reportedSources(client)).map(inventoryOf)];
    const whenReady = async () => {
      await this.#context.ready;
      const { release, runs } = await readRevisions(client, about);
      const origins = { origin: originOf(release), ...(runs !== release && { runOrigin: originOf(runs) }) };
      return await this.#context.images.admit({ ...list, ...origins }, about.images ?? []);
    };
    // `step` repeats a write that fails, and reports it.
    const onApplied = () => this.#writeSettings(key, about).catch(() => {});
    const bucketTime = () => (bucket.hasAnswered ? bucket.now() : null);
    const now = () => (isClockSet(clock.wallNow()) ? clock.wallNow() : bucketTime());
    const closedWindow = () => closedWindowOf(about, site.windows(), now());
    const options = {
      client,
      site,
      onApplied,
      closedWindow,
      inventories,
      inventory: fleetInventory,
      list: whenReady,
    };
    return startTask(this.#context, (context) => runManifests(context, options));
  }
}

/** Records a refused setting, and goes on with the others. Rejects if the cluster does not answer. */
async function applySettings(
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
