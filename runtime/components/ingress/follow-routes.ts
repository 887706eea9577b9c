/** Follows the objects of the ingress through the node's local copy, and keeps their plan. */

import type { ApiObject, Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import { stringifyJson } from '../../kubernetes/api/schemas/json-text.ts';
import type { Lister } from '../../kubernetes/client/machinery/object-index.ts';
import { keyOf, type Resource, resources } from '../../kubernetes/client/object-ref.ts';
import type { NodeNetwork } from '../../kubernetes/node/network/node-network.ts';
import { challengesName } from '../certificates/names.ts';
import type { ComponentContext } from '../component.ts';
import { controllerName, ingressResources } from '../ingress-api/classes.ts';
import { gatewayResources } from '../ingress-api/gateway-api.ts';
import { authEntries } from './routes/auth-secrets.ts';
import { isGatewayServiceKey } from './routes/gateway-address.ts';
import type { Objects } from './routes/objects.ts';
import { planRoutes, type RoutePlan } from './routes/plan-routes.ts';
import { throttle } from './throttle.ts';

export interface Planned {
  readonly objects: Objects;
  readonly plan: RoutePlan;
}

type Network = Pick<NodeNetwork, 'follow' | 'forget' | 'select' | 'services' | 'quorum'>;

const authSecretsName = 'ingress-auth-secrets';
/** The choice between two certificates for a host is repeated at this interval, because one may expire. */
const choiceMilliseconds = 60_000;
/** A plan reads all objects. So in a series of changes, each route delays the next plan by a millisecond. */
const maxPauseMilliseconds = 2_000;

/** @param onChange is also called when the endpoints of a route have changed */
export function followRoutes(
  network: Network,
  { signal, guard, clock }: Pick<ComponentContext, 'signal' | 'guard' | 'clock'>,
  onChange: () => void,
) {
  const names = [authSecretsName];
  let refusals = new WeakMap<ApiObject, string>();
  /** The Services that the plan has asked for, as they were then. */
  const services = new Map<string, unknown>();
  let planned: Planned | null = null;
  let unsynced = 0;
  let routeCount = 0;
  const report = throttle({ clock, signal }, () => Math.min(routeCount, maxPauseMilliseconds), onChange);
  const invalidate = (): void => {
    planned = null;
    report();
  };
  const waitFor = async (synced: Promise<unknown>): Promise<void> => {
    unsynced += 1;
    await synced;
    unsynced -= 1;
    invalidate();
  };
  const follow: Follow = (kind, resource, fieldSelector) => {
    const name = `ingress-${resource.resource}`;
    const informer = network.follow(
      name,
      resource,
      { ...(fieldSelector && { fieldSelector }), trim: (object) => trim(kind, resource, object) },
      signal,
    );
    names.push(name);
    informer.listen(
      guard(({ old, next }) => {
        const refusal = old && refusals.get(old);
        if (refusal && next && contentOf(old) === contentOf(next)) refusals.set(next, refusal);
        // The other routes of its host may have been refused for its client certificates.
        else if (refusal) refusals = new WeakMap();
        invalidate();
      }),
    );
    void waitFor(informer.synced);
    return informer.lister;
  };
  const listObjects = openObjects(follow);
  void waitFor(network.services.synced);
  network.services.listen(
    guard((key) => {
      if (!services.has(key) && !isGatewayServiceKey(key)) return;
      if (services.get(key) === network.services.service(key)) onChange();
      else invalidate();
    }),
  );
  const service: Objects['service'] = (key) => {
    const found = network.services.service(key);
    services.set(key, found);
    return found;
  };
  /** The Secrets with passwords or CAs that the plan has asked for. Only these enter the local copy. */
  const authKeys = new Set<string>();
  let authSecrets: Lister | undefined;
  const followAuthSecrets = () => {
    const informer = network.follow(
      authSecretsName,
      resources.secrets,
      {
        fieldSelector: 'type!=helm.sh/release.v1',
        isSelective: true,
        trim: (secret) => ({ data: authEntries(secret) }),
      },
      signal,
    );
    informer.listen(
      guard(({ old, next }) => {
        if (!authKeys.has(keyOf((next ?? old)!))) return;
        // HAProxy may have refused an Ingress for the content of this Secret.
        refusals = new WeakMap();
        invalidate();
      }),
    );
    void waitFor(informer.synced);
    return informer.lister;
  };
  const authSecret: Objects['authSecret'] = (key) => {
    authSecrets ??= followAuthSecrets();
    authKeys.add(key);
    return authSecrets.byKey(key);
  };
  return {
    /**
     * Null until all objects are known, because a part of them would remove routes from a running HAProxy.
     */
    current: (): Planned | null => {
      const now = clock.wallNow();
      if (planned !== null && !isOutdated(planned, now)) return planned;
      const objects: Objects = {
        ...listObjects(),
        service,
        serviceKeys: network.services.keys,
        authSecret,
        now,
        refusalOf: (object) => refusals.get(object),
      };
      // A node without a local copy sees no objects at all while there is no quorum.
      if (unsynced > 0 || (network.quorum.isLost && objects.ingressClasses.length === 0)) return null;
      services.clear();
      authKeys.clear();
      const plan = planRoutes(objects);
      // The first Ingress with a password has only now opened the informer for its Secret.
      if (unsynced > 0) return null;
      if (authSecrets) network.select(authSecretsName, new Set(authKeys));
      else if (!network.quorum.isLost) network.forget(authSecretsName);
      routeCount = plan.routes.length;
      planned = { objects, plan };
      return planned;
    },
    /** Leaves these objects out until their content changes. */
    refuse: (objects: ReadonlyMap<ApiObject, string>) => {
      for (const [object, complaint] of objects) refusals.set(object, complaint);
      invalidate();
    },
    /** Removes the objects from the local copy. */
    forget: () => {
      for (const name of names) network.forget(name);
    },
  };
}

function isOutdated({ objects, plan }: Planned, now: number): boolean {
  return (
    Math.abs(now - objects.now) > choiceMilliseconds &&
    plan.problems.some(({ reason }) => reason === 'CertificateConflict')
  );
}

type Follow = <Type>(kind: string, resource: Resource<Type>, fieldSelector?: string) => Lister<Type>;

function openObjects(
  follow: Follow,
): () => Omit<Objects, 'service' | 'serviceKeys' | 'authSecret' | 'now' | 'refusalOf'> {
  const ingressClasses = follow('IngressClass', ingressResources.ingressClasses);
  const ingresses = follow('Ingress', ingressResources.ingresses);
  const secrets = follow('Secret', resources.secrets, 'type=kubernetes.io/tls');
  const configMaps = follow(
    'ConfigMap',
    resources.configMaps,
    `metadata.namespace=${challengesName.namespace},metadata.name=${challengesName.name}`,
  );
  const gatewayClasses = follow('GatewayClass', gatewayResources.gatewayClasses);
  const followGateways = () => ({
    gateways: follow('Gateway', gatewayResources.gateways),
    routes: follow('HTTPRoute', gatewayResources.httpRoutes),
    grants: follow('ReferenceGrant', gatewayResources.referenceGrants),
    namespaces: follow('Namespace', resources.namespaces),
  });
  let more: ReturnType<typeof followGateways> | undefined;
  return () => {
    // Most clusters have no Gateway API, and a missing resource must be polled.
    if (gatewayClasses.all().some(({ spec }) => spec?.controllerName === controllerName))
      more ??= followGateways();
    return {
      ingressClasses: ingressClasses.all(),
      ingresses: ingresses.all(),
      secret: secrets.byKey,
      challenges: configMaps.byKey(keyOf({ metadata: challengesName })),
      gatewayClasses: gatewayClasses.all(),
      gateways: more?.gateways.all() ?? [],
      httpRoutes: more?.routes.all() ?? [],
      referenceGrants: more?.grants.all() ?? [],
      namespace: (name) => more?.namespaces.byKey(name) ?? null,
    };
  };
}

/** Also sets the kind, which the items of a list may lack. */
function trim<Type>(kind: string, { group, version }: Resource<Type>, object: Typed<Type>): Typed<Type> {
  const { managedFields, annotations = {}, ...metadata } = object.metadata;
  const { 'kubectl.kubernetes.io/last-applied-configuration': _, ...kept } = annotations as Record<
    string,
    string
  >;
  return {
    ...object,
    kind,
    apiVersion: group ? `${group}/${version}` : version,
    metadata: { ...metadata, annotations: kept },
  };
}

function contentOf({ metadata, spec, data }: ApiObject): string {
  return stringifyJson([metadata.annotations, spec, data]);
}
