/** Turns one Ingress into routes and certificates. Pure. */

import type { Typed } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Ingress } from '../../../kubernetes/api/schemas/generated/types/api-networking-v1.ts';
import { defaultSecretName } from '../../certificates/names.ts';
import type { Annotations } from './annotation-values.ts';
import {
  type AnnotationReader,
  annotationReader,
  type IngressOptions,
  nginxPrefix,
  readAnnotations,
  usesRegex,
} from './annotations.ts';
import { barrierOf } from './barriers.ts';
import { findPublicPair } from './default-secrets.ts';
import type { ClientDemand } from './guard-hosts.ts';
import { checkPath, type Entry, entriesOf, hostsOf } from './ingress-paths.ts';
import { targetOf } from './ingress-target.ts';
import { checkNotRefused, covers, findKeyPair, type Objects } from './objects.ts';
import { acceptAnnotation, controllerAnnotations, mayRestrict } from './protections.ts';
import { type AccessReading, readClientCheck } from './read-access.ts';
import { failing, type HostCertificate, type Problem, type Route, schemes } from './route.ts';
import { attempt, checkExpansion, RouteError, readHost, refuse } from './values.ts';

export interface IngressRoutes {
  readonly routes: readonly Route[];
  readonly certificates: readonly HostCertificate[];
  readonly problems: readonly Problem[];
  readonly demands: readonly ClientDemand[];
}

interface Reading extends AnnotationReader, AccessReading {
  readonly ingress: Typed<Ingress>;
  readonly annotations: Annotations;
  readonly report: (reason: string, message: string) => void;
  /** Returns null after it has reported an error with its consequence. */
  readonly orReport: <Result>(consequence: string, read: () => Result) => Result | null;
}

/** The longest line of a host in HAProxy's list of certificates. */
const certificateCharacters = 400;

export function readIngress(ingress: Typed<Ingress>, objects: Objects): IngressRoutes {
  const problems: Problem[] = [];
  const report: Reading['report'] = (reason, message) =>
    void problems.push({ about: ingress, reason, message });
  const orReport: Reading['orReport'] = (consequence, read) => {
    const result = attempt(read);
    if (!(result instanceof RouteError)) return result;
    report(result.code, `${consequence}: ${result.message}.`);
    return null;
  };
  const annotations = controllerAnnotations(ingress.metadata.annotations);
  const { namespace = '' } = ingress.metadata;
  const reading = {
    ...annotationReader(annotations),
    ingress,
    annotations,
    namespace,
    objects,
    report,
    orReport,
  };
  const demands = demandsOf(reading);
  if (orReport('It is not served', () => checkHosts(ingress)) === null)
    return { routes: barriersOf(ingress), certificates: [], problems, demands };
  const routes =
    orReport('It is not served', () => routesOf(reading, demands)) ??
    barriersOf(ingress, isCanary(annotations));
  return { routes, certificates: certificatesOf(reading), problems, demands };
}

/**
 * Returns the routes for an Ingress that is not served: none, unless it is protected.
 * @param yields whether another Ingress may have exactly the same path
 */
export function barriersOf(ingress: Typed<Ingress>, yields = false): readonly Route[] {
  const annotations = controllerAnnotations(ingress.metadata.annotations);
  if (!Object.entries(annotations).some(mayRestrict)) return [];
  return entriesOf(ingress, usesRegex(annotations)).flatMap((entry) => barriersAt(ingress, entry, yields));
}

function barriersAt(
  ingress: Typed<Ingress>,
  { host, path, isFallback }: Entry,
  yields = false,
): readonly Route[] {
  return schemes.map((scheme) => ({
    ...barrierOf(ingress, { scheme, host }, path),
    isFallback: isFallback || yields,
  }));
}

function isCanary(annotations: Annotations): boolean {
  return annotations[`${nginxPrefix}canary`] === 'true';
}

/** An entry of `tls` without hosts stands for all hosts. */
function checkHosts({ spec: { tls = [], rules = [] } = {} }: Ingress): void {
  const count = tls.reduce((sum, { hosts }) => sum + (hosts?.length || rules.length), 0);
  checkExpansion(count * certificateCharacters, 'the hosts of spec.tls');
}

function demandsOf(reading: Reading): readonly ClientDemand[] {
  const { ingress: owner, objects, orReport } = reading;
  const hosts = [...new Set(hostsOf(owner))];
  const check = orReport('Its hosts answer 503', () => {
    const found = readClientCheck(reading);
    if (found === undefined) return undefined;
    checkNotRefused(objects, owner);
    checkExpansion(entriesOf(owner, false).length * JSON.stringify(found).length, 'its CAs and paths');
    for (const host of hosts)
      if (!/^\w/.test(host)) refuse('a host in spec.rules', host, 'a full name, because of auth-tls-secret');
    return found;
  });
  return check === undefined ? [] : hosts.map((host) => ({ owner, host, check }));
}

function routesOf(reading: Reading, demands: readonly ClientDemand[]): readonly Route[] {
  const { ingress, annotations, objects, unread, orReport } = reading;
  checkNotRefused(objects, ingress);
  if (isCanary(annotations))
    throw new RouteError(
      'UnsupportedValue',
      'canary annotations are not supported; use the weights of an HTTPRoute',
    );
  // A default backend would serve other hosts without a client certificate.
  const entries = entriesOf(ingress, usesRegex(annotations)).filter(
    ({ host }) => host !== '' || demands.length === 0 || demands.some((one) => one.host === ''),
  );
  // The paths stay, because a shorter path of another Ingress could otherwise publish a protected one.
  const options =
    demands[0]?.check === null ? null : orReport('Its paths answer 503', () => optionsOf(reading, entries));
  const isProtected = Object.entries(annotations).some(
    (one) => mayRestrict(one) && (options === null || !unread.has(one[0])),
  );
  return entries.flatMap((entry) => {
    const { host, isFallback } = entry;
    const path = orReport('A path is not served', () => checkPath(entry, isProtected));
    if (path === null) return isProtected ? barriersAt(ingress, entry) : [];
    const target =
      options && orReport('A path answers 503', () => targetOf(reading, { ...entry, path }, options));
    return schemes.map(
      (scheme): Route => ({
        owner: ingress,
        match: { scheme, host, path },
        targets: [target ?? failing(503)],
        isFallback,
        isProtected,
        redirectsToHttps: options?.redirectsToHttps ?? 'never',
      }),
    );
  });
}

function optionsOf(reading: Reading, entries: readonly Entry[]): IngressOptions {
  const { unread, warnings, report } = reading;
  const options = readAnnotations(reading);
  checkExpansion(entries.length * JSON.stringify(options).length, 'its annotations and paths');
  for (const { message } of warnings) report('InvalidAnnotation', `A setting is ignored: ${message}.`);
  for (const [name] of [...unread].filter((one) => !mayRestrict(one))) {
    const advice = name.endsWith('/proxy-buffer-size')
      ? "the addon's setting maxHeaderKilobytes limits headers"
      : 'remove it';
    report('UnknownAnnotation', `The annotation ${name} has no effect here; ${advice}.`);
  }
  const lost = [...unread]
    .filter(mayRestrict)
    .map(([name]) => name)
    .join(',');
  if (lost === '') return options;
  const cause = `Trivet cannot apply ${lost}, which may restrict access; replace it as docs/ingress-access.md shows, or name it in the annotation ${acceptAnnotation} to serve without it`;
  throw new RouteError('UnsupportedProtection', cause);
}

function certificatesOf({ ingress, objects, report, orReport }: Reading): readonly HostCertificate[] {
  const { namespace, name = '' } = ingress.metadata;
  const second = findPublicPair(ingress, objects);
  return (ingress.spec?.tls ?? []).flatMap(({ hosts = [], secretName }, index) => {
    const key = `${namespace}/${secretName || defaultSecretName(name)}`;
    const certificates = orReport('Clients get a fallback certificate', () => {
      if (!secretName && objects.secret(key) === null)
        throw new RouteError(
          'CertificatePending',
          `Trivet has not filled the Secret ${key} yet; if this lasts, see "trivet status"`,
        );
      const first = findKeyPair(objects, key);
      return (hosts.length > 0 ? hosts : hostsOf(ingress)).map((text) => {
        const host = text && readHost(`spec.tls[${index}].hosts`, text);
        const { owner, pem, names } = !secretName && second?.names.includes(host) ? second : first;
        if (host !== '' && !names.some((one) => covers(one, host)))
          report('WrongCertificate', `The certificate in the Secret ${key} is not for ${host}; replace it.`);
        return { owner, pem, host };
      });
    });
    return certificates ?? [];
  });
}
