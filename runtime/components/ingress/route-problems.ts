/** Finds the Ingresses, HTTPRoutes and Gateways whose visitors get errors. Pure. */

import type { ProblemCode } from '../../base/problems/catalogue.ts';
import { type Problem, problemOf } from '../../base/problems/problem.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { RoutePlan } from './routes/plan-routes.ts';
import { filtersOf, type Route, type Target, titleOf, type Upstream } from './routes/route.ts';

/** The route works in spite of these, or another controller may serve it. */
const remarks = [
  'UnknownAnnotation',
  'InvalidAnnotation',
  'UnknownClass',
  'CertificatePending',
  'SharedAddress',
  'ProtectedOverlap',
];
const ofCertificates = ['InvalidCertificateRef', 'WrongCertificate', 'CertificateConflict'];
const maxCauseCharacters = 400;

export function isRemark({ reason }: { readonly reason: string }): boolean {
  return remarks.includes(reason);
}

export function routeProblems(
  plan: RoutePlan,
  hasEndpoints: (upstream: Upstream) => boolean,
): readonly Problem[] {
  const routesOf = Map.groupBy(plan.routes, ({ owner }) => owner);
  const faultsOf = Map.groupBy(
    plan.problems.filter((one) => !isRemark(one)),
    ({ about }) => about,
  );
  return [...new Set([...faultsOf.keys(), ...routesOf.keys()])].flatMap((owner): Problem | [] => {
    const faults = faultsOf.get(owner) ?? [];
    const upstreams = upstreamsOf(routesOf.get(owner) ?? []);
    const empty = upstreams.filter((one) => !hasEndpoints(one));
    const severity = owner.kind !== 'Gateway' && empty.length === upstreams.length ? 'critical' : 'warning';
    const breaking = faults.filter(({ reason }) => !ofCertificates.includes(reason));
    const [broken] = breaking;
    const rivals = breaking.flatMap(({ rival }) => rival ?? []);
    const isOnlyConflict = rivals.length === breaking.length && empty.length === 0;
    if (broken)
      return {
        ...describe('RouteBroken', owner, 'is not served as written', broken.message),
        severity,
        ...(isOnlyConflict && { rivals }),
      };
    if (empty[0]) {
      const advice = `The Service ${empty[0].service} has no ready pod. If its pods are ready, check its selector and its port.`;
      return { ...describe('RouteUnavailable', owner, 'answers 503', advice), severity };
    }
    return faults[0]
      ? describe('RouteCertificateWrong', owner, 'lacks its certificate', faults[0].message)
      : [];
  });
}

function upstreamsOf(routes: readonly Route[]): readonly Upstream[] {
  const upstreamOf = ({ weight, upstream }: Target) => (weight > 0 && upstream) || [];
  const ofLogins = filtersOf(routes).flatMap((one) => (one.kind === 'externalAuth' && one.upstream) || []);
  return [...routes.flatMap(({ targets }) => targets.flatMap(upstreamOf)), ...ofLogins];
}

function describe(code: ProblemCode, owner: ApiObject, text: string, advice: string): Problem {
  const { namespace = '', name } = owner.metadata;
  return problemOf(code, titleOf(owner), {
    namespace,
    title: `${titleOf(owner)} ${text}.`,
    advice: advice.slice(0, maxCauseCharacters),
    command: `kubectl -n ${namespace} describe ${owner.kind.toLowerCase()} ${name}`,
  });
}
