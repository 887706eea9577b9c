/**
 * Updates the cluster from its source or a file. This controller runs only on the node that runs the
 * scheduler. `plan-rollout.ts` decides which machine's turn it is, and that machine updates itself
 * (`own-machine.ts`).
 */

import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../base/message-of.ts';
import { repeat, Trigger } from '../../base/repeat.ts';
import { compareVersions } from '../../base/version-order.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import type { ChannelIndex } from '../../machine/updates/source/channel-index.ts';
import type { NamedSite } from '../../machine/updates/source/choose-update.ts';
import { isClockSet } from '../certificates/clock-is-set.ts';
import type { Term } from '../component.ts';
import { requestedPause } from '../downloads/download-error.ts';
import { imageInventory } from '../manifests/apply/inventory.ts';
import { requestIn, sendRequest, trialRef, verdictsIn } from '../manifests/state/verdicts.ts';
import type { RolloutCluster, RolloutMember } from '../nodes/rollout-cluster.ts';
import { isDraining } from '../nodes/rollout-marks.ts';
import { factsIn, type SourceFacts, type SystemFacts } from '../nodes/system-facts.ts';
import { explainIncomplete, findOnlyCopies } from '../storage/incomplete-volumes.ts';
import { explainClosed, type Windows } from '../windows.ts';
import type { ReadCountedHealth } from './counted-health.ts';
import type { DrainPlan } from './drain.ts';
import { explainAge, withIndexNumber } from './index-age.ts';
import type { RolloutMachine, RolloutObservation, RolloutRules } from './observation.ts';
import { planRollout, type RolloutPlan } from './plan-rollout.ts';
import { cordon, endSurges, movePods, observeDrain, uncordon } from './run-drain.ts';
import type { ReadSource } from './source.ts';
import { departureOf, forSource, type RolloutState } from './state.ts';
import { followState, minPauseMilliseconds } from './state-changes.ts';
import { Stopwatch } from './stopwatch.ts';
import { readStored, type StoredState, writeStored } from './stored-state.ts';

export interface RolloutSettings extends Windows {
  readonly automatic: boolean;
  /** Whether visitors use an ingress or floating addresses. */
  readonly hasAddresses?: boolean;
  readonly site?: NamedSite | null;
  readonly rules: RolloutRules;
}

export interface RolloutOptions {
  /** Null while the cluster has no leader. */
  readonly cluster: () => RolloutCluster | null;
  readonly settings: () => RolloutSettings;
  readonly read: (source: SourceFacts, state: RolloutState) => Promise<ReadSource>;
  readonly health: ReadCountedHealth;
  /** When this node's agent has started. */
  readonly startedAtMilliseconds: number;
}

const busyMilliseconds = 5_000;
const restMilliseconds = 15_000;
/** After a power cut of the whole site, its pods get this long to start. */
const startMilliseconds = 300_000;
const readMilliseconds = 3_600_000;
const retryMilliseconds = 300_000;

/** Runs until `context.signal` aborts. */
export async function runRollout(context: Term, options: RolloutOptions): Promise<void> {
  const rollout = new Rollout({ ...context, ...options });
  const pauses = { minPauseMilliseconds, everyMilliseconds: busyMilliseconds };
  const failure = 'the update of the cluster waits for the next attempt';
  await repeat({ ...context, watches: [rollout.changes], ...pauses, failure }, async () =>
    (await rollout.step()) ? busyMilliseconds : restMilliseconds,
  );
}

class Rollout {
  readonly #context: Term & RolloutOptions;
  #index: ChannelIndex | null = null;
  /** The source's time of day minus the monotonic clock; null if its last answer has told no time. */
  #sourceEpoch: number | null = null;
  /** The changes that the last read of the source has made to the state. */
  #lastRead: { readonly before: SourcePart; readonly after: SourcePart } | null = null;
  /** The time from one read of the source to the next. */
  #waitMilliseconds = readMilliseconds;
  /** Why the source could not be read; null if it could. */
  #problem: string | null = null;
  #readAtMilliseconds = Number.NEGATIVE_INFINITY;
  /**
   * The value of `state.requestNumber` that was last handled. A new value makes this node read the source.
   */
  #requestNumber = 0;
  /** Why a pod was not evicted in the last step; null if no eviction was refused. */
  #refusal: string | null = null;
  readonly #stopwatch = new Stopwatch();
  /** Set once a machine runs an image of Trivet, because other clusters need no watch. */
  #following: Promise<void> | null = null;
  readonly changes = new Trigger();

  constructor(context: Term & RolloutOptions) {
    this.#context = context;
  }

  /** Returns whether a machine is being updated. */
  async step(): Promise<boolean> {
    const { informers, client, clock } = this.#context;
    const nodes = informers.of(resources.nodes);
    await nodes.synced;
    const systems = nodes.lister.all().flatMap((node) => factsIn(node) ?? []);
    const stored = systems.length === 0 ? null : await readStored(client);
    if (stored === null) return false;
    this.#following ??= followState(this.#context, this.changes.fire);
    const source = newestSource(systems);
    const known = source?.hasCredentials ? forSource(stored.state, source) : stored.state;
    // The step that has read the index may have failed before its write.
    const isLost = isDeepStrictEqual(sourcePartOf(known), this.#lastRead?.before);
    const repaired = isLost ? { ...known, ...this.#lastRead?.after } : known;
    const read = source === null ? repaired : await this.#refresh(source, repaired);
    if (read !== repaired) this.#lastRead = { before: sourcePartOf(known), after: sourcePartOf(read) };
    const state = { ...read, isIndexPaused: this.#index?.paused ?? read.isIndexPaused };
    const trial = await client.find(trialRef(imageInventory));
    const idle = await this.#observe(state, source, trial);
    if (idle === null) return true;
    // Reading the health asks all nodes, so it is done only for a turn or return. It can take seconds.
    const isBusy = departureOf(state) !== null || departureOf(planRollout(idle).state) !== null;
    const problems = isBusy ? await this.#context.health(trial) : { health: null };
    const look = isBusy ? await this.#observe(state, source, trial) : idle;
    if (look === null) return true;
    const observation = this.#stopwatch.measure({ ...look, ...problems }, clock.now());
    const departure = departureOf(state);
    const drain = departure?.phase === 'drain' ? await observeDrain(informers, departure, observation) : null;
    const plan = planRollout({ ...observation, podsLeft: drain?.podsLeft ?? 0 });
    const problem = source && (this.#problem ?? explainAge(state, clock.wallNow()));
    await this.#write(stored, {
      state: this.#stopwatch.record(withMoved(plan, drain)),
      text: plan.text,
      problem,
    });
    // The index may be an hour old, and the publisher may have withdrawn the version since.
    if (state.turn?.phase === 'install' && plan.drain !== null && this.#problem === null)
      this.#waitMilliseconds = 0;
    if (plan.request !== null && plan.request.id !== requestIn(trial)?.id)
      await sendRequest(client, imageInventory, plan.request);
    await this.#move(plan, drain);
    return isBusy || plan.state !== state;
  }

  /** Leaves out times, health and pods. Null while the cluster has no leader. */
  async #observe(
    state: RolloutState,
    source: SourceFacts | null,
    trial: ApiObject | null,
  ): Promise<RolloutObservation | null> {
    const { informers, clock } = this.#context;
    const volumes = informers.of(resources.persistentVolumes);
    await volumes.synced;
    const cluster = this.#context.cluster();
    if (cluster === null) return null;
    const { members } = cluster;
    const { automatic, rules, site, hasAddresses = false, ...windows } = this.#context.settings();
    const isIdle = state.turn === null && !automatic && !state.startedByOperator;
    const byHand = isIdle ? 'Updates start only by hand (trivet update now).' : undefined;
    return {
      state,
      index: isIdle || source === null ? null : this.#index,
      knownIndex: source && this.#index,
      withoutIndex: source === null ? '' : byHand,
      clusterId: cluster.id,
      site,
      machines: members.map((one) => machineOf(one, informers.of(resources.nodes).lister.byKey(one.name))),
      isHighlyAvailable: cluster.isHighlyAvailable,
      incompleteVolume: explainIncomplete(volumes.lister.all(), members),
      onlyCopies: findOnlyCopies(volumes.lister.all(), members),
      hasAddresses:
        hasAddresses && members.filter(({ isOnline, isWitness }) => isOnline && !isWitness).length > 1,
      closedWindow: explainClosed(windows, this.#timeOfDay()),
      hasWindows: windows.windows.length > 0,
      health: null,
      verdicts: verdictsIn(trial),
      hasJustStarted: clock.now() - this.#context.startedAtMilliseconds < startMilliseconds,
      phaseMilliseconds: 0,
      podsLeft: 0,
      refusal: this.#refusal,
      rules,
    };
  }

  /**
   * After a night without power, a clock can be hours behind, and would open a window at noon. It counts only
   * if a time server has set it, or if there is no other time, because a site must not stay without updates.
   */
  #timeOfDay(): number {
    const { clock } = this.#context;
    const own = clock.wallNow();
    return this.#sourceEpoch === null || isClockSet(own) ? own : this.#sourceEpoch + clock.now();
  }

  async #move(plan: RolloutPlan, drain: DrainPlan | null): Promise<void> {
    const { informers, client } = this.#context;
    const departure = departureOf(plan.state);
    for (const name of plan.uncordon) await uncordon(client, name);
    this.#refusal = null;
    if (departure?.phase === 'drain') {
      await cordon(client, informers.of(resources.nodes).lister.byKey(departure.node), departure);
      if (drain !== null) this.#refusal = await movePods(client, drain);
    } else if (departure?.phase !== 'restart')
      await endSurges(client, informers.of(resources.pods).lister.all());
  }

  async #write(stored: StoredState, next: Pick<StoredState, 'state' | 'text' | 'problem'>): Promise<void> {
    await writeStored(this.#context.client, stored, next);
    const [before, now] = [departureOf(stored.state), departureOf(next.state)];
    if (now?.phase !== before?.phase || now?.node !== before?.node) this.#context.log.info(next.text);
  }

  /**
   * Reads the source if it is due. Returns the state with the source's newest index number and root
   * documents, or the same object if nothing was read.
   */
  async #refresh(source: SourceFacts, state: RolloutState): Promise<RolloutState> {
    const { clock } = this.#context;
    const isAsked = state.requestNumber !== this.#requestNumber;
    this.#requestNumber = state.requestNumber;
    if (!isAsked && clock.now() - this.#readAtMilliseconds < this.#waitMilliseconds) return state;
    this.#readAtMilliseconds = clock.now();
    try {
      const known = forSource(state, source);
      const { index, roots, serverMilliseconds } = await this.#context.read(source, known);
      this.#sourceEpoch = serverMilliseconds && serverMilliseconds - clock.now();
      this.#index = index;
      this.#waitMilliseconds = readMilliseconds;
      this.#problem = null;
      return { ...withIndexNumber(known, index.number, clock.wallNow()), roots: [...roots] };
    } catch (error) {
      this.#problem = messageOf(error);
      this.#waitMilliseconds = Math.max(retryMilliseconds, requestedPause(error));
      return state;
    }
  }
}

type SourcePart = Pick<RolloutState, 'indexSource' | 'indexNumber' | 'indexDay' | 'roots'>;

function sourcePartOf({ indexSource, indexNumber, indexDay, roots }: RolloutState): SourcePart {
  return { indexSource, indexNumber, indexDay, roots };
}

/**
 * Returns the update source of the machine with the newest version, because a new version can name a
 * different source. The leader itself may have no source, for example if it runs an ordinary Debian.
 */
function newestSource(systems: readonly SystemFacts[]): SourceFacts | null {
  const sorted = systems.toSorted(
    (a, b) => Number(!!a.isWitness) - Number(!!b.isWitness) || compareVersions(b.version, a.version),
  );
  return sorted.find(({ source }) => source !== null)?.source ?? null;
}

export function machineOf(member: RolloutMember, node: ApiObject | null): RolloutMachine {
  return { ...member, system: factsIn(node), isCordoned: isDraining(node) };
}

/** The workloads are stored before their pods are evicted, so that the next leader waits for them too. */
function withMoved({ state, drain: node }: RolloutPlan, drain: DrainPlan | null): RolloutState {
  if (node === null || drain === null) return state;
  return { ...state, [state.turn ? 'turn' : 'returning']: { ...departureOf(state), moved: drain.moved } };
}
