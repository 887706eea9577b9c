/** Recognizes the annotations of ingress controllers, and those among them that may restrict access. Pure. */
import { type Annotations, itemsOf } from './annotation-values.ts';

/** Lists the annotations without which the user wants the Ingress to be served. */
export const acceptAnnotation = 'trivet/ignore-protections';

const ofControllers =
  /^([\w.-]+\.)?(ingress\.kubernetes\.io|nginx\.(org|com)|haproxy\.(org|com)|haproxy-ingress\.github\.io|router\.openshift\.io|konghq\.com|projectcontour\.io|apisix\.apache\.org|ingress\.(pomerium|cilium)\.io|ingress\.citrix\.com|higress\.io|bunkerweb\.io|ngrok\.com|f5\.com)\/|^zalando\.org\/skipper-/;

/** Parts of names. Controllers keep adding annotations, so a list of whole names would miss some. */
const restricting = [
  /auth|jwt|oidc|saml|api-?key|csrf/,
  /(white|allow|black|deny|block)[-_]?list|source-range|cidrs|security-groups|private-ip|\bacl\b/,
  /^allow(ed)?_|(allow|block)-(http-)?methods|^methods$|^headers\.|^http-header-match|^conditions\./,
  /client-(ca|crl|cert)|client_ca|mtls|tls\.options/,
  /middleware|plugin|snippet|^config-|^modules$|^skipper-(filter|predicate|routes)|^((traffic|responder)-)?polic(y|ies)$/,
  /modsecurity$|owasp|waf|app-protect/,
  /^(router\.entrypoints|frontend-entry-points|scheme|listen-ports(-ssl)?)$/,
];

/** These only adjust a protection that another annotation switches on. */
const adjusting =
  /^(auth-(realm|secret-type|method|signin.*|response-headers|request-redirect|always-set-cookie|cache-.*|keepalive.*|tls-(verify-depth|error-page|pass-certificate-to-upstream))|basic-auth-realm)$/;

/** These look like a list of visitors or methods, but only lift a rate limit or inform browsers. */
const permitting = /(^|-)limit-((white|allow)-?list|ignored-cidrs)$|^cors-allow-methods$/;

const harmlessValue = /^(false|off|none|internet-facing|((web|websecure|https?)(, *|$)){0,4})$/i;

/** The directives of nginx that admit and refuse nobody. */
const harmlessDirective =
  /^((more_(set|clear)_headers|add_header|expires|charset|server_tokens|access_log|gzip\w*|\w+_timeout|\w{0,30}buffer\w*|client_max_body_size|chunked_transfer_encoding|proxy_(hide_header|http_version|cache_bypass|redirect|cookie_\w+))|(proxy|grpc)_set_header\s+(upgrade|connection|host|x-real-ip|x-forwarded-(for|host|proto|port|method|uri)|l5d-dst-override))\s[^{}]*$/i;

/** Returns the annotations for ingress controllers, without those that the user has accepted to lose. */
export function controllerAnnotations(all: Annotations = {}): Annotations {
  const accepted = new Set(itemsOf(all[acceptAnnotation] ?? ''));
  return Object.fromEntries(
    Object.entries(all).filter(([name]) => ofControllers.test(name) && !accepted.has(name)),
  );
}

export function mayRestrict([fullName, value]: readonly [string, string]): boolean {
  const name = fullName.slice(fullName.indexOf('/') + 1).toLowerCase();
  if (adjusting.test(name) || permitting.test(name) || harmlessValue.test(value.trim())) return false;
  if (/snippets?$/.test(name)) return !directivesOf(value).every((one) => harmlessDirective.test(one));
  return restricting.some((pattern) => pattern.test(name));
}

/** Quotes and comments begin only at the start of a word. */
function directivesOf(snippet: string): readonly string[] {
  return snippet
    .replace(/(?<![^\s;])("(\\.|[^"\\])*"|'(\\.|[^'\\])*'|#.*)/g, (text) =>
      text.startsWith('#') ? '' : '""',
    )
    .split(';')
    .flatMap((directive) => directive.trim() || []);
}
