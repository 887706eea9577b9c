/** Carries out the rounds of one autoscaler, and keeps its history in memory. */
import { timeOf } from '../../base/clock.ts';
import type { Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Scale } from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v1.ts';
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerSpec as Spec,
  HorizontalPodAutoscalerStatus as Status,
} from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import {
  type LabelSelector,
  matchesLabels,
  parseLabelSelector,
} from '../../kubernetes/api/selectors/label-selector.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { RecordEvent } from '../../kubernetes/client/machinery/record-events.ts';
import { type ObjectRef, resources } from '../../kubernetes/client/object-ref.ts';
import type { ComponentContext } from '../component.ts';
import { autoscalers, type Condition, condition } from './autoscaler.ts';
import { type History, withEntry } from './behavior.ts';
import type { FindResource } from './find-resource.ts';
import { type ObservedScale, planScale } from './plan-scale.ts';
import { planStatusWrite, withConditions } from './plan-status.ts';
import { readMetric } from './read-metrics.ts';

export type Autoscaler = Typed<HorizontalPodAutoscaler>;

export interface ScalerOptions extends Pick<ComponentContext, 'client' | 'clock' | 'signal'> {
  readonly findResource: FindResource;
  readonly record: RecordEvent;
  /** Returns the names of the other autoscalers that select some of these pods. */
  readonly rivalsOf: (autoscaler: Autoscaler, pods: readonly Pod[]) => readonly string[];
}

interface Target {
  readonly ref: ObjectRef<Scale>;
  readonly scale: Typed<Scale>;
}

interface Outcome {
  readonly status: Partial<Status>;
  readonly conditions: readonly Condition[];
  readonly problems: readonly Condition[];
}

/** A problem gets an event when it has lasted this long, because new pods always lack metrics at first. */
const firstEventMilliseconds = 40_000;
const repeatEventMilliseconds = 1_800_000;

export class Scaler {
  readonly #options: ScalerOptions;
  #history: History = { recommendations: [], changes: [] };
  #selector: LabelSelector | null = null;
  #fullAtMilliseconds = Number.NEGATIVE_INFINITY;
  /** By the reason of each current problem: the time of its next event. */
  #eventsDue = new Map<string, number>();

  constructor(options: ScalerOptions) {
    this.#options = options;
  }

  selects({ metadata }: Pod): boolean {
    return this.#selector !== null && matchesLabels(this.#selector, metadata?.labels ?? {});
  }

  /** Rejects with `ApiError`. */
  async reconcile(autoscaler: Autoscaler, spec: Spec): Promise<void> {
    const outcome = await this.#readTarget(autoscaler, spec).then(
      (target) => this.#scale(autoscaler, spec, target),
      (error: unknown) => {
        this.#selector = null;
        return refusal('FailedGetScale', 'spec.scaleTargetRef must name an object that can be scaled', error);
      },
    );
    await this.#writeStatus(autoscaler, outcome);
    await this.#warn(autoscaler, outcome.problems);
  }

  async #readTarget({ metadata: { namespace = '' } }: Autoscaler, { scaleTargetRef }: Spec): Promise<Target> {
    const { client, findResource } = this.#options;
    const of = await findResource(scaleTargetRef);
    if (!of.namespaced) throw new ApiError('BadRequest', `a ${of.kind} is not in the autoscaler's namespace`);
    const ref: ObjectRef<Scale> = { ...of, namespace, name: scaleTargetRef.name, subresource: 'scale' };
    return { ref, scale: await client.get(ref) };
  }

  async #scale(autoscaler: Autoscaler, spec: Spec, target: Target): Promise<Outcome> {
    const { record, clock, signal } = this.#options;
    const observed = await this.#observe(autoscaler, spec, target);
    signal.throwIfAborted();
    const { replicas, cause, conditions, metrics, problems, recommendations } = planScale(observed);
    this.#history = { ...this.#history, recommendations };
    const status = { currentReplicas: observed.replicas, desiredReplicas: replicas, currentMetrics: metrics };
    if (replicas === observed.replicas) return { status, conditions, problems };
    try {
      await this.#setReplicas(target, observed.replicas, replicas);
    } catch (error) {
      return { ...refusal('FailedUpdateScale', `the target cannot get ${replicas} replicas`, error), status };
    }
    const changes = withEntry(this.#history.changes, replicas - observed.replicas, clock.now());
    this.#history = { recommendations, changes };
    const message = `Scaled from ${observed.replicas} to ${replicas}, because ${cause}`;
    await record(autoscaler, { type: 'Normal', reason: 'SuccessfulRescale', message });
    return {
      status: { ...status, lastScaleTime: timeOf(clock.wallNow()) },
      conditions: [...conditions, condition('AbleToScale', true, 'SucceededRescale', message)],
      problems,
    };
  }

  async #observe(
    autoscaler: Autoscaler,
    spec: Spec,
    { ref: { namespace }, scale }: Target,
  ): Promise<ObservedScale> {
    const { client, findResource, rivalsOf, clock } = this.#options;
    const selector = scale.status?.selector ?? '';
    this.#selector = parseSelector(selector);
    const replicas = scale.spec?.replicas ?? 0;
    const isActive = this.#selector !== null && replicas > 0;
    const scope = { client, findResource, namespace, selector };
    const metrics = isActive ? (spec.metrics ?? []) : [];
    const readings = await Promise.all(
      metrics.map(async (metric) => ({ metric, reading: await readMetric(metric, scope) })),
    );
    const pods = isActive
      ? (await client.list({ ...resources.pods, namespace, labelSelector: selector })).items
      : [];
    return {
      spec,
      replicas,
      existing: scale.status?.replicas ?? 0,
      hasSelector: this.#selector !== null,
      pods,
      rivals: rivalsOf(autoscaler, pods),
      readings,
      history: this.#history,
      nowMilliseconds: clock.now(),
      wallMilliseconds: clock.wallNow(),
    };
  }

  /** Reads the scale again, because the target's status often changes while the metrics are read. */
  async #setReplicas({ ref }: Target, before: number, replicas: number): Promise<void> {
    const { client } = this.#options;
    const scale = await client.get(ref);
    if ((scale.spec?.replicas ?? 0) !== before) throw new ApiError('Conflict', 'the target was scaled');
    await client.update(ref, { ...scale, spec: { replicas } }, 'scale');
  }

  async #writeStatus(autoscaler: Autoscaler, { status, conditions }: Outcome): Promise<void> {
    const { client, clock } = this.#options;
    const before = autoscaler.status ?? { desiredReplicas: 0 };
    const next = withConditions({ ...before, ...status }, conditions, timeOf(clock.wallNow()));
    const fullAtMilliseconds = planStatusWrite({
      metrics: autoscaler.spec?.metrics ?? [],
      before,
      next,
      fullAtMilliseconds: this.#fullAtMilliseconds,
      nowMilliseconds: clock.now(),
    });
    if (fullAtMilliseconds === null) return;
    await client.update(autoscalers, { ...autoscaler, status: next }, 'status');
    this.#fullAtMilliseconds = fullAtMilliseconds;
  }

  async #warn(autoscaler: Autoscaler, problems: readonly Condition[]): Promise<void> {
    const now = this.#options.clock.now();
    const before = this.#eventsDue;
    this.#eventsDue = new Map();
    for (const { reason, message } of problems) {
      const due = before.get(reason) ?? now + firstEventMilliseconds;
      this.#eventsDue.set(reason, now < due ? due : now + repeatEventMilliseconds);
      if (now >= due) await this.#options.record(autoscaler, { type: 'Warning', reason, message });
    }
  }
}

/** Throws the error again if it is a bug, or a conflict that the next attempt resolves. */
function refusal(reason: string, text: string, error: unknown): Outcome {
  if (!(error instanceof ApiError) || error.reason === 'Conflict') throw error;
  const conditions = [condition('AbleToScale', false, reason, `${text}: ${error.message}`)];
  return { status: {}, conditions, problems: conditions };
}

function parseSelector(text: string): LabelSelector | null {
  try {
    return text.trim() === '' ? null : parseLabelSelector(text);
  } catch {
    return null;
  }
}
