/**
 * Plans the condition `Available` of an APIService. `decideAvailability` looks for problems with its service
 * and endpoints. If there is no problem, the caller sends a request to the server behind the APIService.
 * (k8s.io/kube-aggregator/pkg/controllers/status/remote) Pure.
 */
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import type { Service } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import type { APIService } from '../../api/schemas/generated/types/apiregistration-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { statusUpdate, type Write } from '../../client/writes.ts';

export interface ObservedAvailability {
  /** null if the APIService was deleted, or if this server serves its group-version itself */
  readonly apiService: ObjectLike<APIService> | null;
  readonly verdict: Verdict | null;
  /** As `metav1.Time`. */
  readonly now: string;
}

export interface Verdict {
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

export interface ObservedService {
  readonly apiService: ObjectLike<APIService>;
  /** null if the service does not exist */
  readonly service: ObjectLike<Service> | null;
  readonly slices: readonly ObjectLike<EndpointSlice>[];
}

export const passed: Verdict = { status: 'True', reason: 'Passed', message: 'all checks passed' };

/**
 * @returns the first problem that can be found without a request to the server behind the APIService; null if
 *   there is none
 */
export function decideAvailability({ apiService, service, slices }: ObservedService): Verdict | null {
  const { namespace, name, port } = serviceOf(apiService);
  const quoted = JSON.stringify(namespace);
  if (service === null) return failed('ServiceNotFound', `service/${name} in ${quoted} is not present`);
  // An ExternalName service has no endpoints in this cluster.
  if (service.spec?.type === 'ExternalName') return null;
  const entry = service.spec?.ports?.find((one) => one.port === port);
  if (entry === undefined) {
    return failed('ServicePortError', `service/${name} in ${quoted} is not listening on port ${port}`);
  }
  if (slices.length === 0) {
    return failed('EndpointsNotFound', `cannot find endpoints for service/${name} in ${quoted}`);
  }
  const portName = entry.name ?? '';
  if (slices.some((slice) => hasAddress(slice, portName))) return null;
  const what = `endpoints for service/${name} in ${quoted} have no addresses with port name ${JSON.stringify(portName)}`;
  return failed('MissingEndpoints', what);
}

export function failed(reason: string, message: string): Verdict {
  return { status: 'False', reason, message };
}

export function serviceOf(apiService: ObjectLike<APIService>) {
  const service = apiService.spec?.service;
  return {
    namespace: service?.namespace ?? '',
    name: service?.name ?? '',
    port: service?.port || 443,
  };
}

export function isRemote(apiService: ObjectLike<APIService>): boolean {
  return apiService.spec?.service !== undefined;
}

function hasAddress(slice: ObjectLike<EndpointSlice>, portName: string): boolean {
  const hasPort = (slice.ports ?? []).some((one) => (one.name ?? '') === portName);
  const ready = (slice.endpoints ?? []).filter((one) => one.conditions?.ready !== false);
  return hasPort && ready.some((one) => (one.addresses ?? []).length > 0);
}

/** Writes the condition only if it has changed. `lastTransitionTime` changes only if the status does. */
export function planAvailability({ apiService, verdict, now }: ObservedAvailability): readonly Write[] {
  if (apiService === null || verdict === null) return [];
  const before = apiService.status?.conditions ?? [];
  const old = before.find((one) => one.type === 'Available');
  const { status, reason, message } = verdict;
  const isUnchanged = (['status', 'reason', 'message'] as const).every(
    (key) => (old?.[key] ?? '') === verdict[key],
  );
  if (isUnchanged) return [];
  const isSame = (old?.status ?? '') === status;
  const since = isSame ? old?.lastTransitionTime || now : now;
  const condition = { type: 'Available', status, lastTransitionTime: since, reason, message };
  const conditions = [...before.filter((one) => one !== old), condition];
  return [statusUpdate(resources.apiServices, apiService, { ...apiService.status, conditions })];
}
