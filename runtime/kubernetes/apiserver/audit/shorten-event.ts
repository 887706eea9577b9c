/**
 * Shortens an audit event, because the client chooses most of its texts. The result is still an Event that
 * says who did what, from where, and with which result. Pure.
 */
import { cut } from '../../../base/logging/redact.ts';
import { listAt, objectAt } from '../../api/objects/read-path.ts';

/** The limits for each text, in the order in which they are tried. A list gets one item for 16 characters. */
const textLimits = [4_096, 2_048, 1_024, 512, 256, 128, 64, 32, 16, 8, 4, 2, 1];
/** The names of users and objects may be this many times as long as other texts. */
const nameFactor = 8;
/** Below this limit, fields such as groups, annotations and the user agent are left out. */
const minDetailCharacters = 32;
/** Deeper values are left out. They can come only from the error of an extension server. */
const maxDepth = 4;

/** A shortened event has no objects, and has kube-apiserver's annotation for truncated events. */
export function shortenEvent(event: object, maxBytes: number): object {
  let shortened = event;
  for (const limit of textLimits) {
    if (sizeOf(shortened) <= maxBytes) break;
    shortened = limitFields(objectAt(event), limit);
  }
  return shortened;
}

/** JSON leaves some control characters as they are, and syslog needs four bytes for each. */
function sizeOf(event: object): number {
  return Buffer.byteLength(JSON.stringify(event).replace(/\p{Cc}/gu, '#000'));
}

function limitFields(event: Readonly<Record<string, unknown>>, limit: number): object {
  const { requestObject: _request, responseObject: _response, ...kept } = event;
  const name = (value: unknown) => limitValue(value, limit * nameFactor, Number.POSITIVE_INFINITY);
  const maxItems = Math.ceil(limit / 16);
  const detail = (value: unknown) =>
    limit < minDetailCharacters ? undefined : limitValue(value, limit, maxItems);
  const withDetails = (value: unknown, main: string) =>
    value && { ...objectAt(detail(value)), [main]: name(objectAt(value)[main]) };
  return {
    ...kept,
    auditID: name(event.auditID),
    requestURI: limitValue(event.requestURI, limit, 0),
    verb: name(event.verb),
    user: withDetails(event.user, 'username'),
    impersonatedUser: withDetails(event.impersonatedUser, 'username'),
    // Only the last address is that of the connection.
    sourceIPs: listAt(event, 'sourceIPs').slice(-maxItems),
    userAgent: detail(event.userAgent),
    objectRef: name(event.objectRef),
    responseStatus: withDetails(event.responseStatus, 'code'),
    annotations: { ...objectAt(detail(event.annotations)), 'audit.k8s.io/truncated': 'true' },
  };
}

function limitValue(value: unknown, maxCharacters: number, maxItems: number, depth = 0): unknown {
  if (typeof value === 'string') return cut(value, maxCharacters);
  if (typeof value !== 'object' || value === null) return value;
  if (depth === maxDepth) return undefined;
  const inner = (item: unknown) => limitValue(item, maxCharacters, maxItems, depth + 1);
  if (Array.isArray(value)) return value.slice(0, maxItems).map(inner);
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, inner(item)]));
}
