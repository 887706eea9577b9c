/**
 * Logs requests and their results according to the audit policy.
 * (k8s.io/apiserver/pkg/endpoints/filters/audit.go)
 */

import { stringifyJson } from '../../api/schemas/json-text.ts';
import { decodeObject } from '../../api/schemas/protobuf/codec.ts';
import type { Registry } from '../../api/schemas/registry.ts';
import { fromHeaderText } from '../authentication/headers.ts';
import type { Around, Surrounded } from '../http/around.ts';
import type { HttpAnswer, HttpRequest } from '../http/exchange.ts';
import { type AuditFile, type AuditFileOptions, openAuditFile } from './audit-file.ts';
import { type AuditedRequest, auditEvent, type Stated } from './event.ts';
import { type AuditPolicy, planAudit, type Stage } from './policy.ts';

export interface AuditOptions extends AuditFileOptions {
  readonly policy: AuditPolicy;
  readonly registry: Registry;
  readonly nowMilliseconds: () => number;
  /** Called for every event. */
  readonly onEvent?: () => void;
}

export interface Audit {
  readonly around: Around;
  /** Resolves when all events are written. */
  readonly close: () => Promise<void>;
}

export function openAudit(options: AuditOptions): Audit {
  const file = openAuditFile(options);
  return { around: (asked, run) => audited(options, file, asked, run), close: file.close };
}

async function audited(
  options: AuditOptions,
  file: AuditFile,
  asked: Surrounded,
  run: Parameters<Around>[1],
): Promise<HttpAnswer> {
  const { nowMilliseconds } = options;
  const plan = planAudit(options.policy, asked.asker, asked.info);
  if (plan.level === 'None') return await run(asked.request);
  const request = describe(asked, plan, nowMilliseconds());
  const sees = plan.level === 'Request' || plan.level === 'RequestResponse';
  let body: Uint8Array | null = null;
  const annotations = asked.annotations;
  const say = (stage: Stage, more: Partial<Stated> = {}): void => {
    if (plan.omitStages.has(stage)) return;
    const requestObject = body === null ? undefined : readObject(options.registry, body, asked.request);
    const nothing = { code: null, responseObject: undefined };
    const stated = {
      stage,
      nowMilliseconds: nowMilliseconds(),
      ...nothing,
      requestObject,
      annotations: { ...annotations },
      ...more,
    };
    options.onEvent?.();
    file.write(stringifyJson(auditEvent(request, stated)));
  };
  say('RequestReceived');
  const answer = await run({
    ...asked.request,
    readBody: async () => {
      const bytes = await asked.request.readBody();
      // The body of a create request is always needed, because it contains the object's name.
      if (sees || asked.info.verb === 'create') body = bytes;
      return bytes;
    },
  });
  const { code, body: pieces } = answer;
  if (typeof pieces !== 'function') {
    const isRead = plan.level === 'RequestResponse' || code >= 400;
    say('ResponseComplete', { code, responseObject: isRead ? readAnswer(answer, pieces) : undefined });
    return answer;
  }
  say('ResponseStarted', { code });
  return {
    ...answer,
    body: async (sink, signal) => {
      try {
        await pieces(sink, signal);
      } finally {
        say('ResponseComplete', { code });
      }
    },
  };
}

function describe(
  { request, auditId, info, asker, user }: Surrounded,
  plan: AuditedRequest['plan'],
  receivedMilliseconds: number,
): AuditedRequest {
  const query = request.query.toString();
  const uri = query === '' ? request.path : `${request.path}?${query}`;
  const forwarded = String(request.headers['x-forwarded-for'] ?? '').split(',');
  const named = [...forwarded.map((one) => one.trim()), request.remoteAddress ?? ''];
  const sourceIps = [...new Set(named.filter((one) => one !== ''))];
  const userAgent = fromHeaderText(request.headers['user-agent'] ?? '');
  return { plan, auditId, uri, info, asker, user, sourceIps, userAgent, receivedMilliseconds };
}

/** Returns undefined for a body that cannot be parsed. Such a body is not logged. */
function readObject(registry: Registry, bytes: Uint8Array, { headers }: HttpRequest): unknown {
  if (bytes.length === 0) return undefined;
  const isProtobuf = String(headers['content-type'] ?? '').startsWith('application/vnd.kubernetes.protobuf');
  try {
    return isProtobuf ? decodeObject(registry, bytes) : JSON.parse(Buffer.from(bytes).toString());
  } catch {
    return undefined;
  }
}

function readAnswer({ headers }: HttpAnswer, pieces: readonly Uint8Array[]): unknown {
  if (!String(headers['content-type'] ?? '').startsWith('application/json')) return undefined;
  try {
    return JSON.parse(Buffer.concat(pieces).toString());
  } catch {
    return undefined;
  }
}
