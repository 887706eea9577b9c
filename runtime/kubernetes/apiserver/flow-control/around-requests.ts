/**
 * Applies flow control to the requests of a server.
 * (k8s.io/apiserver/pkg/server/filters/priority-and-fairness.go)
 */
import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import type { Around } from '../http/around.ts';
import type { HttpAnswer, Stream } from '../http/exchange.ts';
import { textAnswer } from '../http/plain-answers.ts';
import { readFlag } from '../request/flags.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { FlowControl, Ticket } from './flow-control.ts';

const objectsPerSeat = 100;
const maxSeats = 10;

/** @param countOf the number of objects of a resource; null if it is unknown */
export function aroundRequests(control: FlowControl, countOf: (info: RequestInfo) => number | null): Around {
  return async ({ user, info, request }, run) => {
    if (isEndless(info)) return await run(request);
    const limit = Number(request.query.get('limit') ?? 0) || 0;
    const ticket = await control.enter(user, info, seatsOf(info, countOf(info), limit), request.signal);
    if (!ticket.isAdmitted) {
      const headers = { ...ticket.headers, 'retry-after': '1' };
      return textAnswer(429, 'Too many requests, please try again later.\n', headers);
    }
    const answer = await run(request);
    return releasing(answer, ticket, request.query);
  };
}

/** Long-running requests take no seat. A watch takes a seat only at its beginning. */
const endless: ReadonlySet<string> = new Set(['attach', 'exec', 'log', 'portforward', 'proxy']);

function isEndless(info: RequestInfo): boolean {
  return info.kind === 'resource' && (info.verb === 'proxy' || endless.has(info.subresource));
}

function releasing(answer: HttpAnswer, ticket: Ticket, query: URLSearchParams): HttpAnswer {
  const { body } = answer;
  const headers = { ...ticket.headers, ...answer.headers };
  if (typeof body !== 'function') {
    ticket.release();
    return { ...answer, headers };
  }
  return { ...answer, headers, body: beginning(body, ticket, hasBeginning(query)) };
}

/**
 * Whether a watch first sends the existing objects. A client that names a resource version other than `0`
 * gets them only if it sets `sendInitialEvents`.
 */
function hasBeginning(query: URLSearchParams): boolean {
  const version = query.get('resourceVersion') ?? '';
  return version === '' || version === '0' || readFlag(query, 'sendInitialEvents');
}

/**
 * The longest time that a watch holds its seat. A watch that begins with the existing objects releases its
 * seat when it sends its first bytes. If there are no objects, it sends nothing, so this limit applies.
 */
const maxBeginningMilliseconds = 1_000;

function beginning(body: Stream, ticket: Ticket, isLong: boolean): Stream {
  return async (sink, signal) => {
    if (!isLong) ticket.release();
    const timer = setTimeout(ticket.release, maxBeginningMilliseconds);
    try {
      await body((bytes) => {
        ticket.release();
        return sink(bytes);
      }, signal);
    } finally {
      clearTimeout(timer);
      ticket.release();
    }
  };
}

/**
 * The number of seats that a request takes while it runs. A list of many objects takes more than one.
 * (k8s.io/apiserver/pkg/util/flowcontrol/request)
 * @param count the number of objects of the resource; null if it is unknown.
 * @param limit the page size, or 0 if the client wants the whole list
 */
export function seatsOf(info: RequestInfo, count: number | null, limit: number): number {
  if (info.kind !== 'resource' || info.verb !== 'list' || info.name !== '') return 1;
  if (count === null) return 1;
  // Listing one namespace costs as much as listing all, because only the total number of objects is known.
  const touched = limit > 0 ? Math.min(count, limit) : count;
  return Math.max(1, Math.min(maxSeats, Math.ceil(touched / objectsPerSeat)));
}
