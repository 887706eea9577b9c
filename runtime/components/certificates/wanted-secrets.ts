/** Lists the TLS Secrets that Ingresses and Gateways use, with their host names. Pure. */
import { isIPv4 } from 'node:net';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { listAt, objectAt, stringAt, stringsAt } from '../../kubernetes/api/objects/read-path.ts';
import { defaultSecretName, isProvable, publicSecretName } from './names.ts';
import type { SecretFacts } from './tls-secret.ts';

export interface WantedSecret {
  /** `NAMESPACE/NAME`. */
  readonly key: string;
  /** Sorted. */
  readonly hosts: readonly string[];
  /** The first object that uses the Secret. It gets the events. */
  readonly user: ApiObject;
  /** Whether the Ingress names no Secret. */
  readonly isDefault: boolean;
  /** The value of `issuerAnnotation`; '' if there is none. */
  readonly issuer: string;
  /** Full sentences about the choice of its hosts. */
  readonly problem?: string;
}

export const issuerAnnotation = 'trivet/issuer';
/** A certificate has at most this many names. */
export const maxHosts = 100;

export interface TlsUsers {
  readonly ingresses: readonly ApiObject[];
  readonly gateways: readonly ApiObject[];
  /** If it is installed, the objects with its annotations are left to it. */
  readonly hasCertManager: boolean;
  /** The result of `ownHostsOf`. A Secret without any host gets these. Default: none. */
  readonly ownHosts?: readonly string[];
}

export function wantedSecrets({
  ingresses,
  gateways,
  hasCertManager,
  ownHosts = [],
}: TlsUsers): readonly WantedSecret[] {
  const all = [...ingresses.flatMap(ofIngress), ...gateways.flatMap(ofGateway)];
  const issuerOf = ({ user: { metadata }, isDefault }: Use): string => {
    const annotations = objectAt(metadata, 'annotations');
    const isElsewhere = Object.keys(annotations).some((name) => /^cert-manager\.io\/|\/tls-acme$/.test(name));
    return (
      stringAt(annotations, issuerAnnotation) || (hasCertManager && isElsewhere && !isDefault ? 'none' : '')
    );
  };
  return [...Map.groupBy(all, ({ key }) => key).values()].map((uses) => {
    const hosts = [...new Set(uses.flatMap((use) => use.hosts))].filter((host) => host !== '').sort();
    const issuer = uses.flatMap((use) => issuerOf(use) || []).sort()[0] ?? '';
    if (hosts.length > 0) return { ...uses[0]!, hosts, issuer };
    const own = new Set([...uses.flatMap(({ user }) => addressesInStatus(user)), ...ownHosts]);
    // ACME cannot prove the addresses of a private network.
    return { ...uses[0]!, hosts: [...own].slice(0, maxHosts).sort(), issuer: issuer || 'site' };
  });
}

/** The status of an Ingress or a Gateway has its floating address. */
function addressesInStatus(user: ApiObject): readonly string[] {
  return [
    ...listAt(user, 'status', 'loadBalancer', 'ingress').map((one) => stringAt(one, 'ip')),
    ...listAt(user, 'status', 'addresses').map((one) => stringAt(one, 'value')),
  ].filter((address) => isIPv4(address));
}

/**
 * Keeps a `.local` name or a wildcard from taking the public certificate of the other hosts. The default
 * Secret keeps all hosts, so that each has a certificate until the public one exists.
 */
export function separatePublicHosts(
  wanted: WantedSecret,
  acmeServer: string,
  factsOf: (key: string) => SecretFacts,
): readonly WantedSecret[] {
  const hosts = wanted.hosts.filter(isProvable);
  const other = wanted.hosts.find((host) => !isProvable(host));
  if (hosts.length === 0 || other === undefined) return [wanted];
  const secret = factsOf(wanted.key);
  const usesAcme = acmeServer !== '' && wanted.issuer === '' && secret.owner !== 'user';
  if (wanted.isDefault) {
    const { namespace, name = '' } = wanted.user.metadata;
    const key = `${namespace}/${publicSecretName(name)}`;
    // The public Secret is filled first, so that its visitors never get the other certificate.
    return usesAcme || factsOf(key).owner === 'addon' ? [{ ...wanted, key, hosts }, wanted] : [wanted];
  }
  if (!usesAcme) return [wanted];
  const isPublic = secret.issuer === acmeServer;
  const result = isPublic
    ? 'the certificate lacks that name'
    : `the CA of the site also signs for ${hosts[0]}`;
  const problem = `ACME cannot prove ${other}, so ${result}. Give ${other} another Secret, or add the annotation ${issuerAnnotation}=site.`;
  return [{ ...wanted, ...(isPublic && { hosts }), problem }];
}

/** Returns the hosts of the entries of `tls` that name no Secret. */
export function unnamedHosts(ingress: ApiObject): readonly string[] {
  return ofIngress(ingress).flatMap(({ isDefault, hosts }) => (isDefault ? hosts : []));
}

type Use = Omit<WantedSecret, 'issuer'>;

function ofIngress(user: ApiObject): readonly Use[] {
  const { namespace, name = '' } = user.metadata;
  const ofRules = listAt(user, 'spec', 'rules').map((rule) => stringAt(rule, 'host'));
  return listAt(user, 'spec', 'tls').map((entry) => {
    const [secret, hosts] = [stringAt(entry, 'secretName'), stringsAt(entry, 'hosts')];
    const key = `${namespace}/${secret || defaultSecretName(name)}`;
    return { key, user, isDefault: secret === '', hosts: hosts.length > 0 ? hosts : ofRules };
  });
}

/** Secrets of other namespaces are left out, because the Gateway's author may not write there. */
function ofGateway(user: ApiObject): readonly Use[] {
  const { namespace = '' } = user.metadata;
  const isOwnSecret = (ref: unknown): boolean =>
    ['', namespace].includes(stringAt(ref, 'namespace')) &&
    ['', 'Secret'].includes(stringAt(ref, 'kind')) &&
    stringAt(ref, 'group') === '';
  return listAt(user, 'spec', 'listeners').flatMap((listener) =>
    listAt(listener, 'tls', 'certificateRefs')
      .filter(isOwnSecret)
      .map((ref) => ({
        key: `${namespace}/${stringAt(ref, 'name')}`,
        user,
        isDefault: false,
        hosts: [stringAt(listener, 'hostname')],
      })),
  );
}
