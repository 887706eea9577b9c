/** The filters of the routing table that restrict access. */
import type { Upstream } from './upstream.ts';

export type AccessFilter =
  | { readonly kind: 'allow' | 'deny'; readonly ranges: readonly string[] }
  | PasswordFilter
  | ExternalAuthFilter
  | ClientCertificateFilter;

export const accessKinds: readonly string[] = [
  'allow',
  'deny',
  'password',
  'externalAuth',
  'clientCertificate',
] satisfies AccessFilter['kind'][];

export interface PasswordFilter {
  readonly kind: 'password';
  readonly realm: string;
  readonly users: readonly (readonly [name: string, hash: string])[];
  /** The ranges of visitors who need no login. */
  readonly exempt: readonly string[];
}

/** The variables of nginx that `authority`, `path` and `signIn` may contain, each after a `$`. */
export const urlVariables = [
  'host',
  'http_host',
  'best_http_host',
  'scheme',
  'pass_access_scheme',
  'request_method',
  'request_uri',
  'escaped_request_uri',
] as const;
export type UrlVariable = (typeof urlVariables)[number];

export interface ExternalAuthFilter extends Pick<PasswordFilter, 'exempt'> {
  readonly kind: 'externalAuth';
  readonly method: 'GET' | 'HEAD';
  readonly isTls: boolean;
  readonly authority: string;
  /** With the query. */
  readonly path: string;
  readonly signIn: string | undefined;
  /** The headers of the service's answer that the pod gets, in lower case. */
  readonly headers: readonly string[];
  /** `auth-services.ts` sets it when all routes are known. */
  readonly upstream?: Upstream;
}

export interface ClientCheck {
  /** Certificates in PEM. */
  readonly authorities: string;
  /** Revocation lists in PEM, or ''. */
  readonly revoked: string;
  readonly isOptional: boolean;
  /** A regular expression for a part of the subject. */
  readonly subject: string | undefined;
  readonly errorPage: string | undefined;
  readonly isPassedOn: boolean;
}

export interface ClientCertificateFilter extends ClientCheck {
  readonly kind: 'clientCertificate';
  readonly host: string;
}
