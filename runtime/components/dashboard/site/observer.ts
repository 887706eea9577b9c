/** Reads the state of the site with the agent's own rights, and only while somebody looks at the page. */
import type { ClusterStatus } from '../../../admin/protocol.ts';
import { within } from '../../../base/within.ts';
import type { Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Event } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type {
  PodMetrics,
  PodMetricsList,
} from '../../../kubernetes/api/schemas/generated/types/metrics-v1beta1.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import type { UserInfo } from '../../../kubernetes/api/user.ts';
import { pathOf } from '../../../kubernetes/client/object-ref.ts';
import { masterUser } from '../../../kubernetes/client/open-context.ts';
import type { ComponentContext } from '../../component.ts';
import { queryPath } from '../../monitoring/names.ts';
import { serveRollout } from '../../rollout/requests.ts';
import { readText } from '../../site-copy/read-text.ts';
import { Readings } from '../../site-copy/readings.ts';
import { podMetrics, Rights, readSiteCopy, type SiteCopy } from '../../site-copy/rights.ts';
import { readObjects, readPublishedAddress, type StoredObjects } from '../../site-copy/stored-objects.ts';
import { addressResources } from '../../summary/addresses.ts';
import { readLastBackup } from '../../summary/last-backup.ts';
import { measurementsIn, type VolumeSummary } from '../../volumes/describe-volumes.ts';
import type { Measured } from '../../volumes/volume-room.ts';
import type { ApplicationName, Load } from '../views.ts';
import type { LoadHistory, LoadSample } from './load-history.ts';

export interface NodeReport extends ClusterStatus {
  readonly load?: Load;
}

export interface Reports {
  readonly own: NodeReport;
  /** The reports of the other nodes that have answered. */
  readonly others: readonly NodeReport[];
  readonly hasQuorum: boolean;
  /** The cluster is one of `trivet up` or `trivet boot`, whose own addresses the user does not reach. */
  readonly isLocal?: boolean;
}

/** The answer to a range query in the HTTP API of Prometheus. */
interface RangeAnswer {
  readonly data?: {
    readonly result?: readonly { metric?: { instance?: string }; values?: readonly [number, string][] }[];
  };
}

const ofThisNode = { freshSeconds: 1, waitSeconds: 6 };
const ofOthers = { freshSeconds: 3, waitSeconds: 2 };
const slow = { freshSeconds: 10, waitSeconds: 6 };
const limitMilliseconds = 5_000;

export class Observer {
  readonly #context: ComponentContext;
  readonly #load: LoadHistory;
  readonly #readings: Readings;

  constructor(context: ComponentContext, load: LoadHistory) {
    this.#context = context;
    this.#load = load;
    this.#readings = new Readings(context.clock, context.signal);
  }

  async rightsOf(user: UserInfo): Promise<Rights> {
    const read = (previous: SiteCopy | null) =>
      readSiteCopy(this.#context.store, previous, addressResources).catch(() =>
        this.#isServing ? null : previous,
      );
    // Without a quorum, a spare waits in vain for the leader.
    const timing = this.#isServing ? ofThisNode : { ...ofThisNode, waitSeconds: 2 };
    return new Rights(user, await this.#readings.get('copy', timing, read));
  }

  async ownStatus(): Promise<NodeReport> {
    return { ...(await this.#context.status()), load: this.#load.now() };
  }

  async reports(): Promise<Reports> {
    const own = await this.#readings.get('status', ofThisNode, () => this.ownStatus());
    if (own === null) throw new ApiError('ServiceUnavailable', 'The machine does not know its state yet.');
    const published = await this.#readings.get('published', { ...slow, waitSeconds: 1 }, () =>
      readPublishedAddress(this.#context.store, own.self.name),
    );
    const isLocal = published?.startsWith('127.0.0.1:') ?? false;
    // `time` is null if the leader has not answered. This node then does not know which machines are online.
    if (own.leader === null || own.time === null)
      return { own: { ...own, leader: null }, others: [], hasQuorum: false, isLocal };
    const names = onlineNames(own).filter((name) => name !== own.self.name);
    const pages = await this.#readings.get('others', ofOthers, () =>
      this.#askNodes<NodeReport>(names, 'dashboard/status'),
    );
    const others = names.flatMap((name) => pages?.get(name) ?? []);
    return { own, others, hasQuorum: true, isLocal };
  }

  /** The last hour, by the names of the machines. */
  async histories(): Promise<ReadonlyMap<string, readonly LoadSample[]>> {
    const { own, others } = await this.reports();
    const names = others.map(({ self }) => self.name);
    const pages = await this.#readings.get('history', slow, () =>
      this.#askNodes<readonly LoadSample[]>(names, 'dashboard/history'),
    );
    const samplesOf = (name: string) =>
      name === own.self.name ? this.#load.samples() : (pages?.get(name) ?? []);
    return new Map(own.nodes.map(({ name }) => [name, samplesOf(name)]));
  }

  /** The use of all mounted claims. */
  volumeUse(): Promise<ReadonlyMap<string, Measured> | null> {
    return this.#readings.get('volumes', slow, async () => {
      const pages = await this.#askNodes<VolumeSummary>(
        onlineNames((await this.reports()).own),
        'stats/summary',
      );
      return measurementsIn([...pages.values()]);
    });
  }

  /** An event's name begins with that of its object, and a pod's with a part of its application's name. */
  async events({ namespace, name }: ApplicationName): Promise<readonly Event[]> {
    const below = `events/${namespace}/${name.slice(0, 40)}`;
    const read = (previous: StoredObjects | null) => readObjects(this.#context.store, below, previous);
    return [...((await this.#readings.get(below, ofOthers, read))?.values() ?? [])] as Typed<Event>[];
  }

  async podMetrics(namespace: string): Promise<readonly PodMetrics[]> {
    const path = pathOf(podMetrics, { namespace });
    const list = await this.#readings.get(path, { ...slow, waitSeconds: 1 }, () =>
      this.#ask<PodMetricsList>(path),
    );
    return list?.items ?? [];
  }

  lastBackup() {
    return this.#readings.get('backup', ofOthers, () => readLastBackup(this.#context));
  }

  addons() {
    return this.#readings.get('addons', { ...slow, freshSeconds: 3 }, this.#context.addons);
  }

  rollout() {
    return this.#readings.get('rollout', ofOthers, async () =>
      this.#isServing
        ? await within(limitMilliseconds, serveRollout(this.#context.client, { action: 'status' }))
        : null,
    );
  }

  /** Asks the addon `monitoring`. Resolves with null if it does not answer. */
  queryRange(query: string, seconds: number, step: number): Promise<RangeAnswer | null> {
    const end = Math.floor(this.#context.clock.wallNow() / 1000);
    // With its cache, VictoriaMetrics rounds the end down to a whole step, and so leaves out the newest
    // values.
    const range = { query, start: String(end - seconds), end: String(end), step: String(step), nocache: '1' };
    return this.#readings.get(`${seconds} ${query}`, slow, () =>
      this.#ask<RangeAnswer>(`${queryPath}/api/v1/query_range`, range),
    );
  }

  get #isServing(): boolean {
    return this.#context.serving.obstacle === null;
  }

  async #askNodes<Page>(names: readonly string[], page: string): Promise<ReadonlyMap<string, Page | null>> {
    const answers = await Promise.all(
      names.map((name) => this.#ask<Page>(`/api/v1/nodes/${encodeURIComponent(name)}/proxy/${page}`)),
    );
    return new Map(names.map((name, index) => [name, answers[index] ?? null]));
  }

  /** Resolves with null if the API does not answer. */
  async #ask<Page>(path: string, query: Readonly<Record<string, string>> = {}): Promise<Page | null> {
    if (!this.#isServing) return null;
    return await readText((request) => this.#context.server.handleAs(masterUser, request), path, query)
      .then(JSON.parse)
      .catch(() => null);
  }
}

function onlineNames({ nodes }: ClusterStatus): readonly string[] {
  return nodes.filter(({ online }) => online).map(({ name }) => name);
}
