/** Wraps each request from the network in metrics, the audit (if it is configured) and flow control. */

import { realClock } from '../../base/clock.ts';
import { monotonicNow } from '../../base/host/time.ts';
import type { NodeServices } from '../../components/component.ts';
import { prefixEnd } from '../../datastore/state-machine/model.ts';
import type { Store } from '../../datastore/store.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type {
  FlowSchema,
  PriorityLevelConfiguration,
} from '../../kubernetes/api/schemas/generated/types/api-flowcontrol-v1.ts';
import { aroundRequests } from '../../kubernetes/apiserver/flow-control/around-requests.ts';
import { type FlowControl, openFlowControl } from '../../kubernetes/apiserver/flow-control/flow-control.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { nested } from '../../kubernetes/apiserver/http/around.ts';
import { measureFlows } from '../../kubernetes/apiserver/metrics/flow-metrics.ts';
import { openCounter } from '../../kubernetes/apiserver/metrics/metric-types.ts';
import { measureRequests } from '../../kubernetes/apiserver/metrics/request-metrics.ts';
import type { RequestInfo } from '../../kubernetes/apiserver/request/request-info.ts';
import { type MirrorHandlers, mirrorObjects } from '../../kubernetes/apiserver/storage/mirror.ts';
import { followAudit } from './audit/follow-audit.ts';
import type { ApiStorage } from './storage.ts';

/**
 * These limits are those of kube-apiserver, which runs up to 400 reading and 200 writing requests at the same
 * time. A request may take 60 seconds, and may wait for a quarter of that time.
 */
const totalSeats = 600;
const maxWaitMilliseconds = 15_000;

export function openApiMiddleware({ store, kinds, registry }: ApiStorage, services: NodeServices) {
  const { config, log, members } = services;
  const flows = measureFlows();
  const control = openFlowControl({
    meter: flows.meter,
    totalSeats,
    maxWaitMilliseconds,
    nowMilliseconds: realClock.now,
    after: realClock.after,
  });
  const stopFollowing = followFlows(store, control);
  const counts = countObjects(store, kinds);
  const requests = measureRequests(kinds, () => monotonicNow());
  const events = openCounter({
    name: 'apiserver_audit_event_total',
    help: 'Number of audit events that were written to the audit log.',
    labels: [],
  });
  const audit = followAudit(
    { config, registry, log, nowMilliseconds: members.nowMilliseconds },
    events.of().add,
  );
  const around = [requests.around, audit.around, aroundRequests(control, counts), requests.aroundWork];
  return {
    around: nested(around),
    aroundRefusals: audit.around,
    metrics: [...requests.metrics, ...flows.metrics, events],
    warnings: audit.warnings,
    close: async () => {
      stopFollowing();
      await audit.close();
    },
  };
}

/**
 * Configures flow control from the cluster's FlowSchema and PriorityLevelConfiguration objects. Until there
 * is a priority level, the server's defaults apply.
 */
function followFlows(store: Store, control: FlowControl): () => void {
  const schemas = new Map<string, FlowSchema>();
  const levels = new Map<string, PriorityLevelConfiguration>();
  const configure = (): void => {
    if (levels.size > 0) control.configure([...schemas.values()], [...levels.values()]);
  };
  const into = (map: Map<string, unknown>): MirrorHandlers => ({
    onPut: (object: ApiObject) => {
      map.set(object.metadata.name ?? '', object);
      configure();
    },
    onRemove: ({ metadata: { name = '' } }) => {
      map.delete(name);
      configure();
    },
  });
  const mirrors = [
    mirrorObjects(store, '/registry/flowschemas/', into(schemas)),
    mirrorObjects(store, '/registry/prioritylevelconfigurations/', into(levels)),
  ];
  return () => {
    for (const mirror of mirrors) mirror.close();
  };
}

const recountMilliseconds = 60_000;

/**
 * Returns a function that takes a list request, and returns the number of objects of the listed resource in
 * all namespaces. That function returns null for other requests, and while the number is unknown. The store
 * counts the objects at most once in `recountMilliseconds` for each resource.
 */
function countObjects(store: Store, kinds: Kinds): (info: RequestInfo) => number | null {
  const known = new Map<string, { count: number | null; atMilliseconds: number }>();
  return (info) => {
    if (info.kind !== 'resource' || info.verb !== 'list') return null;
    const prefix = kinds.resource(info)?.storage?.prefix;
    if (prefix === undefined) return null;
    const last = known.get(prefix);
    if (last !== undefined && monotonicNow() - last.atMilliseconds < recountMilliseconds) return last.count;
    const next = { count: last?.count ?? null, atMilliseconds: monotonicNow() };
    known.set(prefix, next);
    const key = Buffer.from(prefix);
    const counting = store.range({ key, end: prefixEnd(key), countOnly: true });
    // Do not wait for the number. While the number is unknown, a list costs the same as any other request.
    counting.then(
      ({ count }) => {
        next.count = count;
      },
      () => {},
    );
    return next.count;
  };
}
