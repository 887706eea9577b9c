/**
 * Logs requests and their results according to the audit policy.
 * (k8s.io/apiserver/pkg/endpoints/filters/audit.go)
 */
import { plainAddress, readAddress } from '../../../base/ip-address.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';
import { decodeObject } from '../../api/schemas/protobuf/codec.ts';
import type { Registry } from '../../api/schemas/registry.ts';
import { fromHeaderText } from '../authentication/headers.ts';
import type { Around, Surrounded } from '../http/around.ts';
import type { HttpAnswer, HttpRequest } from '../http/exchange.ts';
import { type AuditFileOptions, openAuditFile } from './audit-file.ts';
import { type AuditedRequest, auditEvent, type Stated } from './event.ts';
import { type AuditPolicy, planAudit, type Stage } from './policy.ts';

export interface AuditOptions extends AuditFileOptions {
  readonly policy: AuditPolicy;
  readonly registry: Registry;
  readonly nowMilliseconds: () => number;
  /** Called for every event. */
  readonly onEvent?: () => void;
  /** Called with the client's address for each event that exceeds the share of anonymous requests. */
  readonly onDropped?: (address: string) => void;
}

/** Only this many entries of `X-Forwarded-For` are read, from its end. */
const maxForwarded = 8;

export interface Audit {
  readonly around: Around;
  /** Resolves when all events are written. */
  readonly close: () => Promise<void>;
}

/** The fraction of the whole log that such requests may fill at once, and again in each day. */
const share = 1 / 20;
const dayMilliseconds = 86_400_000;

export function openAudit(options: AuditOptions): Audit {
  const file = openAuditFile(options);
  const share = new AnonymousShare(options.maxBytes * (options.maxFiles + 1));
  const write = (request: AuditedRequest, stated: Stated): void => {
    const line = stringifyJson(auditEvent(request, stated));
    if (
      countsAsAnonymous(request, stated.code) &&
      !share.take(Buffer.byteLength(line), stated.nowMilliseconds)
    ) {
      options.onDropped?.(request.sourceIps.at(-1) ?? '');
      return;
    }
    options.onEvent?.();
    file.write(line);
  };
  return { around: (asked, run) => audited(options, write, asked, run), close: file.close };
}

async function audited(
  options: AuditOptions,
  write: (request: AuditedRequest, stated: Stated) => void,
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
    write(request, stated);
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
  const sourceIps = sourceIpsOf(request);
  const userAgent = fromHeaderText(request.headers['user-agent'] ?? '');
  return { plan, auditId, uri, info, asker, user, sourceIps, userAgent, receivedMilliseconds };
}

/** The last address is that of the connection. The client can invent the others. */
function sourceIpsOf({ headers, remoteAddress }: HttpRequest): readonly string[] {
  const forwarded = String(headers['x-forwarded-for'] ?? '')
    .split(',')
    .slice(-maxForwarded)
    .map((one) => plainAddress(one.trim()))
    .filter((one) => readAddress(one) !== null);
  const own = plainAddress(remoteAddress ?? '');
  return own === '' || own === forwarded.at(-1) ? forwarded : [...forwarded, own];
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

/**
 * Limits the bytes that requests without a valid credential add to the audit log. Otherwise, anybody who
 * reaches the port could rotate all earlier events out. A token bucket. A request that has reached an object
 * is always logged, because somebody has given it that right.
 */
function countsAsAnonymous({ asker, info }: AuditedRequest, code: number | null): boolean {
  const hasReachedObject = info.kind === 'resource' && code !== null && code < 300;
  return (asker.name === '' || asker.name === 'system:anonymous') && !hasReachedObject;
}

class AnonymousShare {
  readonly #maxBytes: number;
  #usedBytes = 0;
  #atMilliseconds = 0;

  /** @param logBytes the size of all files of the log together */
  constructor(logBytes: number) {
    this.#maxBytes = logBytes * share;
  }

  /** Returns false if an event of this size must be dropped. */
  take(bytes: number, nowMilliseconds: number): boolean {
    const days = Math.max(0, nowMilliseconds - this.#atMilliseconds) / dayMilliseconds;
    this.#atMilliseconds = nowMilliseconds;
    this.#usedBytes = Math.max(0, this.#usedBytes - days * this.#maxBytes);
    if (this.#usedBytes + bytes > this.#maxBytes) return false;
    this.#usedBytes += bytes;
    return true;
  }
}
