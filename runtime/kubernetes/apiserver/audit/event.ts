/** Builds an audit event (`audit.k8s.io/v1` Event). (k8s.io/apiserver/pkg/apis/audit) Pure. */

import { cut } from '../../../base/logging/redact.ts';
import { objectAt, stringAt } from '../../api/objects/read-path.ts';
import { withoutUndefined } from '../../api/schemas/protobuf/json-value.ts';
import type { UserInfo } from '../../api/user.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { AuditPlan, Stage } from './policy.ts';
import { shortenEvent } from './shorten-event.ts';

/**
 * An event is shortened to this size, which fits a syslog message. The objects that a policy asks for are
 * extra.
 */
const maxMetadataBytes = 7_500;
/** kube-apiserver cuts the header at the same length. */
const maxUserAgentCharacters = 1_024;

export interface AuditedRequest {
  readonly plan: AuditPlan;
  readonly auditId: string;
  readonly uri: string;
  readonly info: RequestInfo;
  /** The authenticated user. */
  readonly asker: UserInfo;
  /** The impersonated user. Without impersonation, the same object as `asker`. */
  readonly user: UserInfo;
  readonly sourceIps: readonly string[];
  readonly userAgent: string;
  readonly receivedMilliseconds: number;
}

export interface Stated {
  readonly stage: Stage;
  readonly nowMilliseconds: number;
  /** The status code; null before the response. */
  readonly code: number | null;
  /** The parsed body; undefined if there is none, or if the event does not need it. */
  readonly requestObject: unknown;
  readonly responseObject: unknown;
  readonly annotations: Readonly<Record<string, string>>;
}

export function auditEvent(request: AuditedRequest, stated: Stated): object {
  const { plan, auditId, uri, info, asker, user, sourceIps, userAgent, receivedMilliseconds } = request;
  const { stage, nowMilliseconds, code, requestObject, responseObject, annotations } = stated;
  const isShown = plan.level === 'Request' || plan.level === 'RequestResponse';
  const shows = (object: unknown, name: string): object =>
    object === undefined ? {} : { [name]: plan.omitManagedFields ? withoutManagedFields(object) : object };
  // The refusal of a write can quote the request's body.
  const mayQuoteSecret =
    info.kind === 'resource' &&
    info.resource === 'secrets' &&
    ['create', 'update', 'patch'].includes(info.verb);
  const metadata = {
    kind: 'Event',
    apiVersion: 'audit.k8s.io/v1',
    level: plan.level,
    auditID: auditId,
    stage,
    requestURI: uri,
    verb: info.verb,
    user: userOf(asker),
    ...(user === asker ? {} : { impersonatedUser: userOf(user) }),
    sourceIPs: sourceIps,
    ...(userAgent === '' ? {} : { userAgent: cut(userAgent, maxUserAgentCharacters) }),
    ...(info.kind === 'resource' ? { objectRef: referenceOf(info, requestObject) } : {}),
    ...(code === null ? {} : { responseStatus: statusOf(code, mayQuoteSecret ? undefined : responseObject) }),
    requestReceivedTimestamp: microTime(receivedMilliseconds),
    stageTimestamp: microTime(nowMilliseconds),
    ...(Object.keys(annotations).length === 0 ? {} : { annotations }),
  };
  return {
    ...shortenEvent(metadata, maxMetadataBytes),
    ...(isShown ? shows(requestObject, 'requestObject') : {}),
    ...(plan.level === 'RequestResponse' ? shows(responseObject, 'responseObject') : {}),
  };
}

function userOf({ name, uid, groups, extra }: UserInfo): object {
  return {
    username: name,
    ...(uid === '' ? {} : { uid }),
    groups,
    ...(Object.keys(extra).length === 0 ? {} : { extra }),
  };
}

/** When an object is created, only the body contains its name. */
function referenceOf(info: Extract<RequestInfo, { kind: 'resource' }>, body: unknown): object {
  const { resource, namespace, group, version, subresource } = info;
  const name = info.name === '' ? stringAt(body, 'metadata', 'name') : info.name;
  const [uid, resourceVersion] = [
    stringAt(body, 'metadata', 'uid'),
    stringAt(body, 'metadata', 'resourceVersion'),
  ];
  const all = {
    resource,
    namespace,
    name,
    uid,
    apiGroup: group,
    apiVersion: version,
    resourceVersion,
    subresource,
  };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ''));
}

/** The status code of the response. For an error response, also its message and reason. */
function statusOf(code: number, answer: unknown): object {
  const { kind, message, reason, status, details } = objectAt(answer);
  if (kind !== 'Status') return { metadata: {}, code };
  return withoutUndefined({ metadata: {}, status, message, reason, details, code });
}

function withoutManagedFields(object: unknown): unknown {
  if (typeof object !== 'object' || object === null) return object;
  const { metadata, items, ...others } = object as Record<string, unknown>;
  const { managedFields: _, ...kept } = objectAt(metadata);
  return {
    ...others,
    ...(metadata === undefined ? {} : { metadata: kept }),
    ...(Array.isArray(items)
      ? { items: items.map(withoutManagedFields) }
      : items === undefined
        ? {}
        : { items }),
  };
}

/** Formats a time as `metav1.MicroTime`. */
function microTime(ms: number): string {
  return new Date(ms).toISOString().replace('Z', '000Z');
}
