/** Gives each autoscaler a round at a fixed interval, and after each change of its specification. */
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../base/message-of.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { eventRecorder } from '../../kubernetes/client/machinery/record-events.ts';
import { openWorkQueue } from '../../kubernetes/client/machinery/work-queue.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { autoscalers } from './autoscaler.ts';
import { resourceFinder } from './find-resource.ts';
import { Scaler, type ScalerOptions } from './scaler.ts';

const component = 'horizontal-pod-autoscaler';
const intervalMilliseconds = 15_000;
/** Rounds mostly wait. With this many, autoscalers whose adapter hangs rarely delay the others. */
const workers = 16;

export function runAutoscalers({ clientOf, informers, clock, log, signal }: ControllerContext): void {
  const client = clientOf(component);
  const informer = informers.of(autoscalers);
  const scalers = new Map<string, Scaler>();
  const options: ScalerOptions = {
    client,
    findResource: resourceFinder(client, clock),
    record: eventRecorder({ client, component, clock, log }),
    rivalsOf: ({ metadata: { namespace = '', name } }, pods) =>
      informer.lister
        .inNamespace(namespace)
        .filter(
          (other) =>
            other.metadata.name !== name && pods.some((pod) => scalers.get(keyOf(other))?.selects(pod)),
        )
        .map((other) => other.metadata.name ?? ''),
    clock,
    signal,
  };
  const queue = openWorkQueue({
    clock,
    workers,
    signal,
    maxRetryMilliseconds: intervalMilliseconds,
    work: async (key) => {
      const autoscaler = informer.lister.byKey(key);
      if (!autoscaler?.spec) return;
      const scaler = scalers.get(key) ?? new Scaler(options);
      scalers.set(key, scaler);
      await scaler.reconcile(autoscaler, autoscaler.spec);
      queue.addAfter(key, intervalMilliseconds);
    },
    onFailure: (key, error) => {
      const isUsual = error instanceof ApiError && [404, 409, 503].includes(error.code);
      log[isUsual ? 'debug' : 'warn']({ key, error: messageOf(error) }, 'an autoscaler tries again');
    },
  });
  informer.listen(({ old, next }) => {
    const isSame =
      old?.metadata.uid === next?.metadata.uid &&
      isDeepStrictEqual(old?.spec?.scaleTargetRef, next?.spec?.scaleTargetRef);
    if (old !== null && !isSame) scalers.delete(keyOf(old));
    if (next !== null && !isDeepStrictEqual(old?.spec, next.spec)) queue.add(keyOf(next));
  });
}
