/**
 * Plans the ConfigMap from which extension API servers learn whom to trust: the CAs of this server's clients,
 * and the CA of its proxy certificate. (pkg/controlplane/controller/clusterauthenticationtrust) Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

export interface ExtensionAuthentication {
  /** The CAs that sign certificates of this server's clients, in PEM. */
  readonly clientAuthorities: string;
  /** The CA that signs this server's proxy certificate, in PEM. */
  readonly proxyAuthority: string;
  /** The common names that are accepted in a proxy certificate. */
  readonly proxyNames: readonly string[];
}

export const extensionAuthenticationRef = {
  namespace: 'kube-system',
  name: 'extension-apiserver-authentication',
} as const;

/** @param existing the ConfigMap; null if it does not exist */
export function planExtensionAuthentication(
  { clientAuthorities, proxyAuthority, proxyNames }: ExtensionAuthentication,
  existing: ApiObject | null,
): readonly Write[] {
  const data = {
    'client-ca-file': clientAuthorities,
    'requestheader-allowed-names': JSON.stringify(proxyNames),
    'requestheader-client-ca-file': proxyAuthority,
    'requestheader-extra-headers-prefix': '["X-Remote-Extra-"]',
    'requestheader-group-headers': '["X-Remote-Group"]',
    'requestheader-username-headers': '["X-Remote-User"]',
  };
  const of = resources.configMaps;
  if (existing !== null) {
    if (isDeepStrictEqual(existing.data, data)) return [];
    return [{ kind: 'update', of, object: { ...existing, data } }];
  }
  const metadata = { ...extensionAuthenticationRef };
  return [{ kind: 'create', of, object: { kind: 'ConfigMap', apiVersion: 'v1', metadata, data } }];
}
