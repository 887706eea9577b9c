/** The resources of Gateway API, with the fields that Trivet reads. Pure. */
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Condition } from '../../kubernetes/api/schemas/generated/types/meta-v1.ts';
import { defineResource } from '../../kubernetes/client/object-ref.ts';

export const gatewayGroup = 'gateway.networking.k8s.io';

/** These are custom resources, so the API answers 404 until the user has applied their definitions. */
export const gatewayResources = {
  gatewayClasses: defineResource<GatewayClass>(gatewayGroup, 'v1', 'gatewayclasses'),
  gateways: defineResource<Gateway>(gatewayGroup, 'v1', 'gateways'),
  httpRoutes: defineResource<HttpRoute>(gatewayGroup, 'v1', 'httproutes'),
  referenceGrants: defineResource<ReferenceGrant>(gatewayGroup, 'v1beta1', 'referencegrants'),
} as const;

export interface Reference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name?: string;
}

export type GatewayClass = ApiObject & {
  readonly spec?: { readonly controllerName?: string; readonly parametersRef?: Reference };
  readonly status?: Conditions;
};

export interface Conditions {
  readonly conditions?: readonly Condition[];
}

export type Gateway = ApiObject & {
  readonly spec?: {
    readonly gatewayClassName?: string;
    readonly listeners?: readonly Listener[];
    readonly infrastructure?: { readonly parametersRef?: Reference };
    readonly addresses?: readonly { readonly type?: string; readonly value?: string }[];
  };
  readonly status?: Conditions & {
    readonly addresses?: readonly { readonly value: string }[];
    readonly listeners?: readonly (Conditions & { readonly name: string })[];
  };
};

export interface Listener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: { readonly mode?: string; readonly certificateRefs?: readonly Reference[] };
  readonly allowedRoutes?: {
    readonly namespaces?: { readonly from?: string; readonly selector?: object };
    readonly kinds?: readonly Reference[];
  };
}

export type HttpRoute = ApiObject & {
  readonly spec?: {
    readonly parentRefs?: readonly ParentReference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly RouteRule[];
  };
  readonly status?: { readonly parents?: readonly ParentStatus[] };
};

export interface ParentStatus extends Conditions {
  readonly parentRef: ParentReference;
  readonly controllerName: string;
}

export interface ParentReference extends Reference {
  readonly sectionName?: string;
  readonly port?: number;
}

export interface RouteRule {
  readonly matches?: readonly RouteMatch[];
  readonly filters?: readonly RouteFilter[];
  readonly backendRefs?: readonly BackendReference[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
}

export interface BackendReference extends Reference {
  readonly port?: number;
  readonly weight?: number;
  readonly filters?: readonly RouteFilter[];
}

export interface RouteMatch {
  readonly path?: { readonly type?: string; readonly value?: string };
  readonly headers?: readonly NamedValue[];
  readonly queryParams?: readonly NamedValue[];
  readonly method?: string;
}

export interface NamedValue {
  /** Only in matches. */
  readonly type?: string;
  readonly name: string;
  readonly value: string;
}

export interface RouteFilter {
  readonly type: string;
  readonly requestHeaderModifier?: HeaderModifier;
  readonly responseHeaderModifier?: HeaderModifier;
  readonly urlRewrite?: { readonly hostname?: string; readonly path?: PathModifier };
  readonly requestRedirect?: {
    readonly scheme?: string;
    readonly hostname?: string;
    readonly path?: PathModifier;
    readonly port?: number;
    readonly statusCode?: number;
  };
}

export interface HeaderModifier {
  readonly set?: readonly NamedValue[];
  readonly add?: readonly NamedValue[];
  readonly remove?: readonly string[];
}

export interface PathModifier {
  readonly type: string;
  readonly replaceFullPath?: string;
  readonly replacePrefixMatch?: string;
}

export type ReferenceGrant = ApiObject & {
  readonly spec?: { readonly from?: readonly Reference[]; readonly to?: readonly Reference[] };
};
