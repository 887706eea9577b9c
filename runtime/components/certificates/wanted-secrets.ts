/** Lists the TLS Secrets that Ingresses and Gateways use, with their host names. Pure. */
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { listAt, objectAt, stringAt, stringsAt } from '../../kubernetes/api/objects/read-path.ts';
import { defaultSecretName } from './names.ts';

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
}

export const issuerAnnotation = 'trivet/issuer';

export interface TlsUsers {
  readonly ingresses: readonly ApiObject[];
  readonly gateways: readonly ApiObject[];
  /** If it is installed, the objects with its annotations are left to it. */
  readonly hasCertManager: boolean;
}

export function wantedSecrets({ ingresses, gateways, hasCertManager }: TlsUsers): readonly WantedSecret[] {
  const all = [...ingresses.flatMap(ofIngress), ...gateways.flatMap(ofGateway)];
  const issuerOf = ({ user: { metadata }, isDefault }: Use): string => {
    const annotations = objectAt(metadata, 'annotations');
    const isElsewhere = Object.keys(annotations).some((name) => /^cert-manager\.io\/|\/tls-acme$/.test(name));
    return (
      stringAt(annotations, issuerAnnotation) || (hasCertManager && isElsewhere && !isDefault ? 'none' : '')
    );
  };
  return [...Map.groupBy(all, ({ key }) => key).values()].map((uses) => ({
    ...uses[0]!,
    hosts: [...new Set(uses.flatMap(({ hosts }) => hosts))].filter((host) => host !== '').sort(),
    issuer: uses.flatMap((use) => issuerOf(use) || []).sort()[0] ?? '',
  }));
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
