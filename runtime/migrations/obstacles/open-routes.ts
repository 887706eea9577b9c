/**
 * Version 0.5.0 serves the routes of 0.3.0 without the protections that 0.3.0 did not know, until their
 * objects change. This obstacle names each such object whose visitors would get another answer now.
 */
import { hash } from 'node:crypto';
import { settingsKeyOf } from '../../cluster/settings.ts';
import type { Annotations } from '../../components/ingress/routes/annotation-values.ts';
import { securedHostsOf } from '../../components/ingress/routes/ingress-paths.ts';
import type { Objects } from '../../components/ingress/routes/objects.ts';
import { planRoutes, type RoutePlan } from '../../components/ingress/routes/plan-routes.ts';
import { controllerAnnotations } from '../../components/ingress/routes/protections.ts';
import { readIngress } from '../../components/ingress/routes/read-ingress.ts';
import { filtersOf, titleOf } from '../../components/ingress/routes/route.ts';
import { className, isOwnIngress } from '../../components/ingress-api/classes.ts';
import { parseSettings } from '../../config/cluster-settings.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import type { Obstacle, StoredSite } from '../migration.ts';
import { exemptRoutesIn, listAnnotation } from '../objects/close-routes.ts';

/** Only its form counts: nothing is verified with it. */
const anyCertificate = `-----BEGIN CERTIFICATE-----
MIG+MHICAQEwBQYDK2VwMAwxCjAIBgNVBAMMAWEwHhcNMjcwMTA1MTgwNTM1WhcN
MjcwMTA2MTgwNTM1WjAMMQowCAYDVQQDDAFhMCowBQYDK2VwAyEAmbTB07snySQq
Dw28Yrm3xLQz/NckPaGa/Y9+JhZdkY0wBQYDK2VwA0EA8P+PKwWHs4Gh5Brl5lCt
D9OltbkWbxVqRo5LgxRB8zCwuTVUdF7TXdzrIym683LnJP73cjylEXFSzsZFFR4z
Cw==
-----END CERTIFICATE-----`;

type Change = readonly [object: ApiObject, sentence: string];

export const openRoutes: Obstacle = async (site) => {
  if (!(await hasIngress(site))) return [];
  const classes = await readAll<ApiObject>(site, 'IngressClass', 'ingressclasses');
  const exempt = exemptRoutesIn(classes.find(({ metadata }) => metadata.name === className) ?? null);
  if (exempt !== 'all' && exempt.length === 0) return [];
  const objects = await readObjects(site);
  const plan = planRoutes(objects);
  const changes = [...refusedPaths(plan), ...barriers(plan), ...hostRules(plan, objects)].filter(
    ([object]) => exempt === 'all' || exempt.includes(fingerprintOf(object)),
  );
  return [...Map.groupBy(changes, ([object]) => object)].map(
    ([object, [first]]) =>
      `The ${titleOf(object)} is still served as in Trivet 0.3.0, and this version would end that. ${first![1]} Change the object under 0.5.0, and then update again. To accept the change for all routes: kubectl annotate --overwrite ingressclass ${className} ${listAnnotation}=`,
  );
};

/** The cluster's setting overrides the machine's own. */
async function hasIngress({ config, get }: StoredSite): Promise<boolean> {
  const stored = await get(Buffer.from(settingsKeyOf('addons')).toString());
  const settings = parseSettings(Buffer.from(stored ?? []).toString(), 'addons');
  const ingress = settings?.['addons.ingress'] as { readonly enabled?: boolean } | undefined;
  return ingress?.enabled ?? config.addons.ingress?.enabled === true;
}

function refusedPaths({ problems, routes }: RoutePlan): readonly Change[] {
  const owners = [...new Set(routes.map(({ owner }) => owner))];
  return problems.flatMap(({ about, reason, message }): readonly Change[] => {
    // The exemption is that of the protected object, which an earlier route hides.
    if (reason === 'ProtectedOverlap')
      return owners
        .filter((owner) => message.startsWith(`The ${titleOf(owner)} protects `))
        .map((owner) => [owner, `A path of the ${titleOf(about)} hides its protected paths; separate them.`]);
    const isChanged = message.includes('Trivet cannot apply')
      ? !wasRefused(about, problems)
      : /the server-snippet of|a plain path, unless|lacks the same protection/.test(message);
    return isChanged ? [[about, message]] : [];
  });
}

/** Whether the Ingress answers 503 in spite of the exemption, because 0.3.0 has refused one of its values. */
function wasRefused(ingress: ApiObject, problems: RoutePlan['problems']): boolean {
  const refused =
    /ingress\.kubernetes\.io\/auth-(type|url|secret|tls-secret)=|^nginx\.ingress\.kubernetes\.io\/(upstream-vhost=.*\$|backend-protocol=auto_http)/i;
  const annotations = Object.entries(controllerAnnotations(ingress.metadata.annotations as Annotations));
  return (
    annotations.some(([name, value]) => refused.test(`${name}=${value.trim().slice(0, 300)}`)) ||
    problems.some(
      ({ about, reason, message }) =>
        about === ingress &&
        reason === 'InvalidAnnotation' &&
        !/session-cookie-(path|domain|samesite|secure) /.test(message),
    )
  );
}

/** An exempt object has no barriers, so other routes of its host answer for it. */
function barriers({ routes, problems }: RoutePlan): readonly Change[] {
  const originals = routes.filter(({ copiedFor }) => !copiedFor);
  const hosts = originals.filter(({ barrier }) => !barrier).map(({ match }) => match.host);
  const [known, hasCatchAll] = [new Set(hosts), hosts.some((host) => !/^\w/.test(host))];
  const rivals = new Set(problems.map(({ rival }) => rival));
  return originals
    .filter(({ barrier }) => barrier)
    .filter(({ owner, match }) => hasCatchAll || known.has(match.host) || rivals.has(titleOf(owner)))
    .map(({ owner }) => [
      owner,
      'Its protected paths are not served, and other routes would stop answering for them; correct or delete it.',
    ]);
}

/** Finds the routes that would get the protection or the redirect of another Ingress with their host. */
function hostRules({ routes }: RoutePlan, objects: Objects): readonly Change[] {
  const ingresses = objects.ingresses.filter((one) => isOwnIngress(one, objects.ingressClasses));
  const demands = ingresses.flatMap((one) => readIngress(one, objects).demands);
  return routes.flatMap((route): readonly Change[] => {
    const { owner, copiedFor, barrier, redirectsToHttps } = route;
    const { host } = route.match;
    if (barrier || copiedFor === owner) return [];
    if (copiedFor)
      return [[owner, `It answers for ${host}, which the ${titleOf(copiedFor)} protects; use another host.`]];
    const demanding = demands.filter((one) => one.host === host).map((one) => one.owner);
    if (demanding[0] && !demanding.includes(owner)) {
      const advice = `copy the auth-tls annotations of the ${titleOf(demanding[0])}, or use another host`;
      return [[owner, `Its visitors would need a client certificate; ${advice}.`]];
    }
    const isRedirected =
      redirectsToHttps === 'withTls' &&
      filtersOf([route]).some(({ kind }) => kind === 'requireHttps') &&
      !securedHostsOf(owner as Objects['ingresses'][number]).includes(host);
    return isRedirected
      ? [
          [
            owner,
            `It would redirect to HTTPS, because ${host} has TLS; add "tls", or set ssl-redirect to "false".`,
          ],
        ]
      : [];
  });
}

function fingerprintOf({ metadata: { uid, annotations }, spec }: ApiObject): string {
  const sorted = (_: string, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1))
      : value;
  const content = JSON.stringify([uid, controllerAnnotations(annotations as Annotations), spec], sorted);
  return hash('sha256', content).slice(0, 16);
}

async function readObjects(site: StoredSite): Promise<Objects> {
  const byKey = async (kind: string, folder: string) =>
    new Map((await readAll<ApiObject>(site, kind, folder)).map((one) => [keyOf(one), one]));
  const services = await byKey('Service', 'services/specs');
  const namespaces = await byKey('Namespace', 'namespaces');
  const group = 'gateway.networking.k8s.io';
  return {
    ingressClasses: await readAll(site, 'IngressClass', 'ingressclasses'),
    ingresses: await readAll(site, 'Ingress', 'ingress'),
    gatewayClasses: await readAll(site, 'GatewayClass', `${group}/gatewayclasses`),
    gateways: await readAll(site, 'Gateway', `${group}/gateways`),
    httpRoutes: await readAll(site, 'HTTPRoute', `${group}/httproutes`),
    referenceGrants: await readAll(site, 'ReferenceGrant', `${group}/referencegrants`),
    challenges: null,
    namespace: (name) => namespaces.get(name) ?? null,
    service: (key) => (services.get(key) ?? null) as ReturnType<Objects['service']>,
    serviceKeys: () => [...services.keys()],
    secret: () => null,
    authSecret: standInFor,
    now: 0,
    refusalOf: () => undefined,
  };
}

async function readAll<Type>(site: StoredSite, kind: string, folder: string): Promise<readonly Type[]> {
  return (await site.objects(`/registry/${folder}/`)).map((one) => ({ ...(one as object), kind }) as Type);
}

/** Secrets cannot be read, so each counts as valid: as a file of passwords, as a map of them, and as a CA. */
function standInFor(key: string): ApiObject {
  const password = `{PLAIN}${key}`;
  const data = {
    auth: btoa(`${password}:${password}`),
    'ca.crt': btoa(`${password}:\n${anyCertificate}`),
  };
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name: key }, data };
}
