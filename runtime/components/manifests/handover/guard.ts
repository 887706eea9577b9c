/**
 * Hands claims over to the new programs of a release on trial: it keeps their pods out until the old ones
 * have ended and the copy is finished. A handover is stored before its gate opens.
 */
import { isDeepStrictEqual } from 'node:util';
import { timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { keyOf, refIn, resources, splitKey } from '../../../kubernetes/client/object-ref.ts';
import { formatGate, gateAnnotation, gateOf } from '../../../kubernetes/controllers/volumes/handover-gate.ts';
import { writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { annotate } from '../../annotate.ts';
import { recordingMilliseconds } from '../../contacts/calls.ts';
import { hasEnded } from '../../problems/application-problems.ts';
import type { ListContext } from '../apply/manifests-keeper.ts';
import { reasonOf } from '../apply/object-applier.ts';
import { annotationOf } from '../objects/annotations.ts';
import { subjectOf } from '../objects/workloads.ts';
import { isTask } from '../plan/plan-hook.ts';
import { endWorkloads } from '../rollback/end-workloads.ts';
import { noTime, type TrialState, unprovenOf } from '../state/state.ts';
import type { Finding } from '../trial/observation.ts';
import { withData } from '../trial/outcomes.ts';
import { readFingerprints, withinSeconds } from './fingerprints.ts';
import { claimsOfPod, isPlaced, nextStep, planGate, revisionsOf, subjectOfPod, uidOf } from './plan-gate.ts';
import type { Handover, ReleaseData } from './record.ts';
import { findShortClaims, shortageFindings, withoutCopyIfShort } from './short-disks.ts';
import { waitingServices } from './waiting-services.ts';
import { WatchedPods } from './watched-pods.ts';

type Start = NonNullable<ReleaseData['start']>;

/** The cluster gets this long to begin stopping a writer, before the new pod joins it. */
const contestMilliseconds = 6_000;
/** The application is down during the last pass, so the copy is given up after this time. */
const lastPassSeconds = 120;
/** A service that does not end holds its release up for at most this time. */
const stopMilliseconds = 360_000;
const maxFingerprints = 50;

export class DataGuard {
  readonly pods: WatchedPods;
  readonly #context: ListContext;
  readonly #wake: () => void;
  readonly #contestedSince = new Map<string, number>();
  #stoppingSince: number | null = null;
  #recordedAt = -Infinity;

  /** @param wake is called when a pod of a guarded claim changes */
  constructor(context: ListContext, wake: () => void) {
    this.#context = context;
    this.#wake = wake;
    this.pods = new WatchedPods(context);
  }

  /** Returns the state with what has happened; null while no object of the release may be applied. */
  async step(state: TrialState, objects: readonly ApiObject[]): Promise<TrialState | null> {
    const { release, watch } = unprovenOf(state) ?? {};
    if (!release?.data || !watch) {
      this.pods.forget();
      this.#contestedSince.clear();
      this.#stoppingSince = null;
      this.#recordedAt = -Infinity;
      return state;
    }
    const claims = release.data.handovers.map(({ claim }) => claim);
    await this.pods.watch((pod) => claimsOfPod(pod).some((one) => claims.includes(one)) && this.#wake());
    if (state.trial?.phase !== 'stopped') await this.#recordContacts();
    const stops = release.rules.undo === 'always' ? [] : waitingServices(objects, watch.changed);
    const start = release.data.start ?? (await this.#start(objects, stops));
    if (start === null) return null;
    // These rules have decided already what becomes of the data.
    const isJudged = release.rules.undo === 'safe' && !release.rules.undoData;
    const isNew = isJudged && release.data.start === null && watch.changed.length > 0;
    const schemas = { ...(isNew && (await this.#readSchemas(objects))), ...release.data.schemas };
    const begun = { ...release.data, start, schemas };
    const data = await this.pods.review(begun, objects, state.dataReturn !== undefined);
    const handed = state.dataReturn ? data.handovers : await this.#handOver(data.handovers, start);
    const short = state.dataReturn ? new Set<string>() : this.#shortClaims();
    const handovers = handed.map((one) => withoutCopyIfShort(one, short));
    if (isDeepStrictEqual(release.data, { ...data, handovers })) return state;
    // The copy has taken time that the release could not use.
    const timers = handed === data.handovers ? state.timers : noTime;
    return { ...withData(state, { ...data, handovers }), timers };
  }

  /** Returns what ends the trial early. */
  findings(state: TrialState): readonly Finding[] {
    return state.trial?.phase === 'watch' ? shortageFindings(state.trial.release, this.#shortClaims()) : [];
  }

  #shortClaims(): ReadonlySet<string> {
    return findShortClaims(this.#context.informers.of(resources.nodes).lister.all(), this.pods.all());
  }

  /** It repeats the request often, because a machine that has restarted records nothing. */
  async #recordContacts(): Promise<void> {
    const { clock } = this.#context;
    if (clock.now() - this.#recordedAt < recordingMilliseconds / 20) return;
    await this.#context.site.recordContacts();
    this.#recordedAt = clock.now();
  }

  async #start(objects: readonly ApiObject[], stops: readonly string[]): Promise<Start | null> {
    const { clock } = this.#context;
    this.#stoppingSince ??= clock.now();
    if (!(await endWorkloads(this.#context, stops)) && clock.now() - this.#stoppingSince < stopMilliseconds)
      return null;
    this.#stoppingSince = null;
    const pods = await this.#listPods(namespacesOf(objects));
    const tasks = objects.filter(isTask);
    const reachable = new Set([...tasks.flatMap(writtenClaims), ...pods.flatMap(claimsOfPod)]);
    const claims = tasks.length > 0 ? [...reachable].slice(0, maxFingerprints) : [];
    const subjects = tasks.map(subjectOf);
    return {
      revisions: revisionsOf(pods),
      fingerprints: Object.fromEntries(
        await readFingerprints(this.#context, claims, { question: 'lastCommit' }),
      ),
      earlier: [
        ...new Set(
          [...this.pods.all(), ...pods].filter((pod) => subjects.includes(subjectOfPod(pod))).map(uidOf),
        ),
      ],
    };
  }

  /** A program without a claim can migrate a database server when it starts. */
  async #readSchemas(objects: readonly ApiObject[]): Promise<ReleaseData['schemas']> {
    const pods = await this.#listPods(namespacesOf(objects));
    const claims = [...new Set(pods.flatMap(claimsOfPod))].slice(0, maxFingerprints);
    const schemas = await readFingerprints(this.#context, claims, { question: 'schema' });
    return Object.fromEntries([...schemas].flatMap(([claim, schema]) => (schema ? [[claim, schema]] : [])));
  }

  /** Returns the same list if no handover is due. */
  async #handOver(all: Handover[], { revisions }: Start): Promise<Handover[]> {
    const stepsIn = (pods: readonly Pod[]) =>
      new Map(
        all.flatMap((one) => {
          const step = one.done ? 'wait' : nextStep(one, writersOf(one, pods), revisions);
          if (step !== 'contested') return step === 'wait' ? [] : [[one, step] as const];
          const { clock } = this.#context;
          const since = this.#contestedSince.get(one.claim) ?? clock.now();
          this.#contestedSince.set(one.claim, since);
          return clock.now() - since < contestMilliseconds ? [] : [[one, 'share'] as const];
        }),
      );
    if (stepsIn(this.pods.present()).size === 0) return all;
    const namespaces = new Set(all.map(({ claim }) => splitKey(claim).namespace));
    const steps = stepsIn(await this.#listPods(namespaces));
    const due = [...steps.keys()];
    const lacks = await this.#finishCopies(due.filter((one) => one.copy && steps.get(one) === 'copy'));
    // Only one node at a time can open a replicated volume, and this step may choose another one.
    const fingerprints = await readFingerprints(
      this.#context,
      due.map(({ claim }) => claim),
    );
    // The gate still admits the old program, so a pod of it may have come meanwhile.
    const running = (await this.#listPods(namespaces)).filter((pod) => isPlaced(pod) && !hasEnded(pod));
    return all.map((one) => {
      if (!steps.has(one)) return one;
      const others = writersOf(one, running);
      const isShared = steps.get(one) !== 'copy' || others.length > 0;
      const sharer = others[0] ? subjectOfPod(others[0]) : 'Another pod';
      const lack = one.lack || (isShared ? `${sharer} went on writing to it.` : (lacks.get(one.claim) ?? ''));
      const done = {
        at: timeOf(this.#context.clock.wallNow()),
        fingerprint: steps.get(one) === 'missed' ? null : (fingerprints.get(one.claim) ?? null),
        isShared,
        retired: Object.fromEntries(one.writers.map((subject) => [subject, revisions[subject] ?? []])),
        earlier: writersOf(one, this.pods.all())
          .filter((pod) => isPlaced(pod) && !others.some((other) => uidOf(other) === uidOf(pod)))
          .map(uidOf),
      };
      return { ...one, copy: lack ? null : one.copy, lack, done };
    });
  }

  /** Returns a sentence for each claim whose copy has failed. */
  async #finishCopies(handovers: readonly Handover[]): Promise<ReadonlyMap<string, string>> {
    const lacks = new Map<string, string>();
    const passes = handovers.map(({ claim, copy }) =>
      withinSeconds(this.#context, lastPassSeconds, async (signal) =>
        (await this.#context.site.snapshots()).finishSnapshots({ id: copy!, claims: [claim] }, signal),
      ).catch((error: unknown) => lacks.set(claim, reasonOf(error))),
    );
    await Promise.all(passes);
    this.#context.signal.throwIfAborted();
    return lacks;
  }

  async #listPods(namespaces: ReadonlySet<string>): Promise<readonly Pod[]> {
    const lists = [...namespaces].map((namespace) =>
      this.#context.client.list({ ...resources.pods, namespace }),
    );
    return (await Promise.all(lists)).flatMap(({ items }) => items);
  }

  /** Makes the claims' gates fit the stored state. It sends no requests while they do. */
  async settleGates(state: TrialState, objects: readonly ApiObject[]): Promise<void> {
    const { client, inventory } = this.#context;
    const { handovers = [], start } = unprovenOf(state)?.release.data ?? {};
    const tasks = new Set(start ? objects.filter(isTask).map(subjectOf) : []);
    const isOfTask = (pod: Pod) => tasks.has(subjectOfPod(pod)) && !start?.earlier.includes(uidOf(pod));
    const claims = this.#context.informers.of(resources.persistentVolumeClaims);
    await claims.synced;
    for (const claim of claims.lister.all()) {
      const handover = start && handovers.find((one) => one.claim === keyOf(claim));
      if (!handover && gateOf(claim)?.owner !== inventory) continue;
      const gate =
        handover &&
        planGate(handover, writersOf(handover, this.pods.all()).filter(isOfTask), start.revisions);
      const text = gate ? formatGate({ ...gate, owner: inventory }) : null;
      if (annotationOf(claim, gateAnnotation) === (text ?? '')) continue;
      await annotate(client, refIn(resources.persistentVolumeClaims, claim.metadata), {
        [gateAnnotation]: text,
      });
    }
  }
}

function namespacesOf(objects: readonly ApiObject[]): ReadonlySet<string> {
  return new Set(objects.map(({ metadata }) => metadata.namespace || 'default'));
}

function writersOf({ claim }: Handover, pods: readonly Pod[]): readonly Pod[] {
  return pods.filter((pod) => claimsOfPod(pod).includes(claim));
}
