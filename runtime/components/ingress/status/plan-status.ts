/** Plans the status of Ingresses, GatewayClasses, Gateways and HTTPRoutes. Pure. */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import { type ResourceName, refIn } from '../../../kubernetes/client/object-ref.ts';
import type { Write } from '../../../kubernetes/client/writes.ts';
import { controllerName, ingressResources, isOwnIngress } from '../../ingress-api/classes.ts';
import {
  type Conditions,
  type GatewayClass,
  gatewayGroup,
  gatewayResources,
  type ParentStatus,
} from '../../ingress-api/gateway-api.ts';
import type { Planned } from '../follow-routes.ts';
import { sharingRemark } from '../routes/entrances.ts';
import type { GatewayState } from '../routes/read-gateway.ts';
import type { HttpRouteState } from '../routes/read-http-route.ts';
import { supportedFeaturesOf } from './supported-features.ts';

/** Why a condition is false; null if it is true. With `isRemark`, it is true and has this reason. */
type Fault = { readonly code: string; readonly message: string; readonly isRemark?: true } | null;

/** The schema of Gateway allows no more addresses. */
const maxAddresses = 16;

/**
 * @param now the time of conditions that change
 * @param definition the CustomResourceDefinition of GatewayClass
 */
export function planStatus(
  { objects, plan }: Planned,
  addresses: readonly string[],
  now: string,
  definition?: ApiObject,
): readonly Write[] {
  const ingress = addresses.map((ip) => ({ ip }));
  return [
    ...objects.ingresses
      .filter((one) => isOwnIngress(one, objects.ingressClasses))
      .filter((one) => !isDeepStrictEqual(one.status?.loadBalancer?.ingress ?? [], ingress))
      .map((one) => statusWrite(ingressResources.ingresses, one, { loadBalancer: { ingress } })),
    ...objects.gatewayClasses
      .filter(({ spec }) => spec?.controllerName === controllerName)
      .flatMap((one) =>
        ifChanged(gatewayResources.gatewayClasses, one, {
          ...classStatus(one, now),
          ...supportedFeaturesOf(definition),
        }),
      ),
    ...plan.gateways.flatMap((state) =>
      ifChanged(
        gatewayResources.gateways,
        state.gateway,
        gatewayStatus(state, plan.httpRoutes, addresses, now),
      ),
    ),
    ...plan.httpRoutes.flatMap((state) =>
      ifChanged(gatewayResources.httpRoutes, state.route, routeStatus(state, now)),
    ),
  ];
}

/** The write fails if the object has changed, because other controllers share the status of a route. */
export function statusWrite(of: ResourceName, { metadata }: ApiObject, status: object): Write {
  const body = { metadata: { resourceVersion: metadata.resourceVersion }, status };
  return {
    kind: 'patch',
    ref: { ...refIn(of, metadata), subresource: 'status' },
    patch: { kind: 'merge', body },
  };
}

export function ifChanged(
  of: ResourceName,
  object: ObjectLike<{ status: object }>,
  status: Readonly<Record<string, readonly unknown[]>>,
): readonly Write[] {
  const before = new Map(Object.entries(object.status ?? {}));
  const isSame = Object.entries(status).every(([field, list]) =>
    isDeepStrictEqual(before.get(field) ?? [], list),
  );
  // Objects from the local copy have no version, and may be outdated.
  return isSame || !object.metadata.resourceVersion ? [] : [statusWrite(of, object, status)];
}

/** @param old the part of the status that has the previous conditions */
export function conditionsOf(
  { metadata }: ApiObject,
  old: Conditions | undefined,
  now: string,
  faults: Readonly<Record<string, Fault>>,
) {
  return Object.entries(faults).map(([type, fault]) => {
    const status = fault === null || fault.isRemark ? 'True' : 'False';
    const same = old?.conditions?.find((one) => one.type === type && one.status === status);
    return {
      type,
      status,
      reason: fault?.code ?? type,
      message: fault?.message ?? '',
      observedGeneration: metadata.generation,
      lastTransitionTime: same?.lastTransitionTime || now,
    };
  });
}

function classStatus(object: GatewayClass, now: string) {
  const fault = {
    code: 'InvalidParameters',
    message: 'this controller has no parameters; remove spec.parametersRef',
  };
  return {
    conditions: conditionsOf(object, object.status, now, {
      Accepted: object.spec?.parametersRef ? fault : null,
    }),
  };
}

function gatewayStatus(
  { gateway, own, refusal, listeners }: GatewayState,
  routes: readonly HttpRouteState[],
  shared: readonly string[],
  now: string,
) {
  const invalid = (fault: Fault): Fault => fault && { code: 'Invalid', message: fault.message };
  const refused = listeners.filter((one) => one.refusal).length;
  const badListeners = {
    code: 'ListenersNotValid',
    message: `${refused} of ${listeners.length} listeners are not accepted; see their conditions`,
  };
  const fault = refusal ?? (refused === listeners.length ? badListeners : null);
  const addresses = own ? [own.assigned].filter((one) => typeof one === 'string') : shared;
  return {
    addresses: fault ? [] : addresses.slice(0, maxAddresses).map((value) => ({ type: 'IPAddress', value })),
    conditions: conditionsOf(gateway, gateway.status, now, {
      Accepted: fault ?? (refused > 0 ? { ...badListeners, isRemark: true } : null),
      Programmed: invalid(fault) ?? addressFault(own, shared),
    }),
    listeners: listeners.map((state) => {
      const { name } = state.listener;
      const old = gateway.status?.listeners?.find((one) => one.name === name);
      return {
        name,
        supportedKinds: state.takesHttpRoutes ? [{ group: gatewayGroup, kind: 'HTTPRoute' }] : [],
        attachedRoutes: routes.filter(({ parents }) => parents.some((one) => one.listeners.includes(state)))
          .length,
        conditions: conditionsOf(gateway, old, now, {
          Accepted: state.refusal,
          ResolvedRefs: state.badReference,
          Programmed: invalid(state.refusal ?? state.badReference),
        }),
      };
    }),
  };
}

function addressFault(own: GatewayState['own'], shared: readonly string[]): Fault {
  if (own) return typeof own.assigned === 'string' ? null : own.assigned;
  if (shared.length > 0) return { code: 'Programmed', message: sharingRemark, isRemark: true };
  return { code: 'AddressNotAssigned', message: 'no node serves the ingress; see "trivet addons"' };
}

export function isOwnParent(entry: ParentStatus): boolean {
  return entry.controllerName === controllerName;
}

function routeStatus({ route, parents, badReferences }: HttpRouteState, now: string) {
  const before = route.status?.parents ?? [];
  const ownBefore = before.filter(isOwnParent);
  const own = parents.map(({ reference, refusal }) => {
    const old = ownBefore.find((one) => isDeepStrictEqual(one.parentRef, reference));
    const conditions = conditionsOf(route, old, now, {
      Accepted: refusal,
      ResolvedRefs: badReferences[0] ?? null,
    });
    return { parentRef: reference, controllerName, conditions };
  });
  // Two controllers that each insist on an order of the entries would write without end.
  return {
    parents: isDeepStrictEqual(own, ownBefore)
      ? before
      : [...before.filter((one) => !isOwnParent(one)), ...own],
  };
}
