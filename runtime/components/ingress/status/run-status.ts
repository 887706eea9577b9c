/** Writes to the API: one node keeps the addon's objects, statuses and events, and each node marks itself. */

import { timeOf } from '../../../base/clock.ts';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Input } from '../../../base/repeat.ts';
import { repeat } from '../../../base/repeat.ts';
import type { Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Node } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../../kubernetes/api/status.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { eventRecorder } from '../../../kubernetes/client/machinery/record-events.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { perform, type Write } from '../../../kubernetes/client/writes.ts';
import type { ComponentContext, Term } from '../../component.ts';
import { gatewayGroup } from '../../ingress-api/gateway-api.ts';
import { isMarked, servingAnnotation } from '../../ingress-api/serving-nodes.ts';
import { addressesOf, type ClusterView } from './addresses.ts';
import { planOwnObjects } from './own-objects.ts';
import { planStatus } from './plan-status.ts';

const retryMilliseconds = 5_000;

export function runStatus(
  { informers, client, clock, log, signal }: Term,
  inputs: readonly Input[],
  observe: () => ClusterView | null,
): Promise<void> {
  const send = writer(client, log, signal);
  const record = eventRecorder({ client, component: 'trivet-ingress', clock, log });
  const definitions = informers.of(resources.customResourceDefinitions, {
    fieldSelector: `metadata.name=gatewayclasses.${gatewayGroup}`,
  });
  /** Each problem gets one event, so that a cluster at rest writes nothing. */
  let reported: ReadonlyMap<string, unknown> = new Map();
  return repeat({ clock, signal, watches: [...inputs, definitions] }, async () => {
    const view = observe();
    if (view === null) return retryMilliseconds;
    const [definition] = definitions.lister.all();
    const writes = [
      ...planOwnObjects(view, definition !== undefined),
      ...planStatus(view, addressesOf(view), timeOf(clock.wallNow()), definition),
    ];
    await send(writes);
    const problems = new Map(
      view.plan.problems.map((one) => [`${one.about.metadata.uid} ${one.message}`, one]),
    );
    for (const [key, { about, reason, message }] of problems)
      if (!reported.has(key) && !signal.aborted)
        await record(about, {
          type: reason === 'CertificatePending' ? 'Normal' : 'Warning',
          reason,
          message,
        });
    reported = problems;
    return writes.length > 0 ? retryMilliseconds : undefined;
  });
}

/** @param observe `isServing` is null while it is unknown */
export function markNode(
  { client, clock, log, signal }: ComponentContext,
  applied: Input,
  observe: () => { readonly node: Typed<Node> | null; readonly isServing: boolean | null },
): Promise<void> {
  const send = writer(client, log, signal);
  return repeat({ clock, signal, watches: [applied] }, async () => {
    const { node, isServing } = observe();
    const bootId = node?.status?.nodeInfo?.bootID;
    if (node && bootId !== undefined && isServing !== null && isMarked(node) !== isServing)
      await send([markWrite(node, isServing ? bootId : null)]);
  });
}

export function markWrite({ metadata }: Typed<Node>, mark: string | null): Write {
  const body = { metadata: { annotations: { [servingAnnotation]: mark } } };
  return { kind: 'patch', ref: refIn(resources.nodes, metadata), patch: { kind: 'merge', body } };
}

/** A failed write does not hold up the others. A failure that repeats is logged once. */
function writer(client: ApiClient, log: Log, signal: AbortSignal) {
  let logged = new Set<string>();
  return async (writes: readonly Write[]): Promise<void> => {
    const failures = new Set<string>();
    for (const write of writes) {
      if (signal.aborted) return;
      await perform(client, write).catch((error: unknown) => {
        if (!(error instanceof ApiError && [404, 409].includes(error.code))) failures.add(messageOf(error));
      });
    }
    for (const error of failures)
      if (!logged.has(error)) log.warn({ error }, 'the ingress could not write an object');
    logged = failures;
  };
}
