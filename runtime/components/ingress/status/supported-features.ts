/** The features of Gateway API that a GatewayClass declares, and its conformance program tests. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { gatewayGroup } from '../../ingress-api/gateway-api.ts';

/**
 * Gateway API demands the ascending order. `GatewayAddressEmpty`, `GatewayStaticAddresses` and
 * `HTTPRouteParentRefPort` are left out, because their tests need listeners on other ports than 80 and 443.
 */
const names = [
  'Gateway',
  'HTTPRoute',
  'HTTPRoute303RedirectStatusCode',
  'HTTPRoute307RedirectStatusCode',
  'HTTPRoute308RedirectStatusCode',
  'HTTPRouteBackendProtocolH2C',
  'HTTPRouteBackendProtocolWebSocket',
  'HTTPRouteBackendRequestHeaderModification',
  'HTTPRouteBackendTimeout',
  'HTTPRouteDestinationPortMatching',
  'HTTPRouteHostRewrite',
  'HTTPRouteMethodMatching',
  'HTTPRouteNamedRouteRule',
  'HTTPRoutePathRedirect',
  'HTTPRoutePathRewrite',
  'HTTPRoutePortRedirect',
  'HTTPRouteQueryParamMatching',
  'HTTPRouteRequestTimeout',
  'HTTPRouteResponseHeaderModification',
  'HTTPRouteSchemeRedirect',
  'ReferenceGrant',
];

/**
 * Returns the field for the status of a GatewayClass. Definitions before 1.4 get none, because they drop the
 * field or give it another type, and the status would be written again and again.
 * @param definition the CustomResourceDefinition of GatewayClass
 */
export function supportedFeaturesOf(definition: ApiObject | undefined) {
  const version = definition?.metadata.annotations?.[`${gatewayGroup}/bundle-version`] ?? '';
  const [major = 0, minor = 0] = version.match(/\d+/g)?.map(Number) ?? [];
  return major > 1 || (major === 1 && minor >= 4)
    ? { supportedFeatures: names.map((name) => ({ name })) }
    : null;
}
