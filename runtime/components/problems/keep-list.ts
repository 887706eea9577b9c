/**
 * Keeps the site's list of problems, on the node that runs the workloads' controllers and so has their
 * informers. A ConfigMap names this node, and tells the next one how long each problem has lasted.
 */

import type { Problem } from '../../base/problems/problem.ts';
import { delayOf, withoutLog } from '../../base/problems/problem.ts';
import { repeat } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { applyConfigMap } from '../../kubernetes/client/object-records.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import type { NodeServices } from '../component.ts';
import type { Workloads } from './application-problems.ts';
import { Delays } from './delays.ts';
import { isShownEverywhere } from './show-problems.ts';
import { formatSightings, parseSightings, type Sightings } from './sightings.ts';
import { withApplications } from './site-problems.ts';

export interface ListOptions
  extends Pick<NodeServices, 'componentProblems' | 'status' | 'nodeName' | 'clock'> {
  readonly client: Pick<ApiClient, 'find' | 'patch'>;
  readonly workloads: () => Workloads | null;
}

const metadata = { namespace: 'kube-system', name: 'trivet-problems' };
const recordRef = refIn(resources.configMaps, metadata);
const roundMilliseconds = 5_000;
/** While the site is healthy, the nodes are asked at this interval. */
const restMilliseconds = 30_000;
/** A problem that is stored only for its `since` must last this long to be worth a write. */
const lastingSeconds = 600;

/** `keeper` is '' while the site has no lasting problem. */
export async function readListRecord(client: Pick<ApiClient, 'find'>) {
  const found = await client.find(recordRef);
  return { keeper: found?.data?.keeper ?? '', sightings: found?.data?.sightings ?? '' };
}

export class SiteList {
  /** The problems that are due; null until they are known. */
  problems: readonly Problem[] | null = null;
  readonly #options: ListOptions;
  #delays: Delays | null = null;
  #stored = { keeper: '', sightings: '' };
  #ofStatus = { at: -Infinity, problems: [] as readonly Problem[] };
  #isHealthy = true;

  constructor(options: ListOptions) {
    this.#options = options;
  }

  async run({ signal, log }: Pick<ControllerContext, 'signal' | 'log'>): Promise<void> {
    const { clock } = this.#options;
    const failure = 'the list of problems was not stored';
    await repeat(
      { clock, log, signal, everyMilliseconds: roundMilliseconds, waitsFirst: true, failure },
      () => this.#round(),
    );
  }

  async #round(): Promise<void> {
    const { client, clock, componentProblems, workloads } = this.#options;
    if (this.#delays === null) this.#stored = await readListRecord(client);
    this.#delays ??= new Delays(clock, parseSightings(this.#stored.sightings));
    const ofComponents = await componentProblems(this.#isHealthy ? restMilliseconds : 2 * roundMilliseconds);
    const all = workloads();
    if (ofComponents === null || all === null) return;
    const present = withApplications([...ofComponents, ...(await this.#readStatus())], all);
    this.#isHealthy = !present.some(({ isHealth }) => isHealth);
    this.problems = this.#delays.look(present).map(withoutLog);
    await this.#store(present, this.#delays.sightings);
  }

  /** Leaves out the problems that the status has from this list, because they would never end. */
  async #readStatus(): Promise<readonly Problem[]> {
    const { clock, status } = this.#options;
    if (clock.now() - this.#ofStatus.at >= 2 * restMilliseconds) {
      const { problems = [] } = await status();
      this.#ofStatus = { at: clock.now(), problems: problems.filter((one) => !isShownEverywhere(one)) };
    }
    return this.#ofStatus.problems;
  }

  async #store(present: readonly Problem[], all: Sightings): Promise<void> {
    const { client, nodeName } = this.#options;
    const isWorthIt = (one: Problem): boolean =>
      isShownEverywhere(one) ||
      delayOf(one) > 0 ||
      (one.severity !== 'info' && (all.get(one.key)?.ageSeconds ?? 0) >= lastingSeconds);
    const keys = new Set([
      ...parseSightings(this.#stored.sightings).keys(),
      ...present.filter(isWorthIt).map(({ key }) => key),
    ]);
    const sightings = formatSightings([...all].filter(([key]) => keys.has(key)));
    const data = { keeper: sightings && (nodeName() ?? ''), sightings };
    if (data.keeper === this.#stored.keeper && sightings === this.#stored.sightings) return;
    await applyConfigMap(client, recordRef, data);
    this.#stored = data;
  }
}
