/**
 * The number of seats that a request takes while it runs. A list of many objects takes more than one.
 * (k8s.io/apiserver/pkg/util/flowcontrol/request) Pure.
 */
import type { RequestInfo } from '../request/request-info.ts';

const objectsPerSeat = 100;
const maxSeats = 10;

/**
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
