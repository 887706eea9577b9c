/**
 * Checks whether a component of the cluster runs. One instance of a running component holds a lease, and
 * renews the lease regularly.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { numberAt, stringAt } from '../../api/objects/read-path.ts';

export interface LeaseCheckOptions {
  /** Null if there is no such lease. */
  readonly read: () => Promise<ApiObject | null>;
  /** A monotonic clock. */
  readonly nowMilliseconds: () => number;
  readonly wait: (milliseconds: number) => Promise<void>;
  /** The name of the lease, for error messages. */
  readonly name: string;
  /** The work that the lease's holder does, for error messages. */
  readonly work: string;
}

const pollMilliseconds = 250;

/**
 * Waits until the lease is renewed, but no longer than the lease's duration. The renewal time in the lease is
 * not used, because the clocks of nodes differ.
 * @throws Error with the reason if nobody holds or renews the lease
 */
export async function checkLease({
  read,
  nowMilliseconds,
  wait,
  name,
  work,
}: LeaseCheckOptions): Promise<void> {
  const first = await read();
  const holder = stringAt(first, 'spec', 'holderIdentity');
  if (first === null || holder === '') {
    throw new Error(`nobody holds the lease kube-system/${name}: ${work} does not run in this cluster`);
  }
  const maxMilliseconds = numberAt(first, 'spec', 'leaseDurationSeconds') * 1000;
  const beganMilliseconds = nowMilliseconds();
  while (nowMilliseconds() - beganMilliseconds < maxMilliseconds) {
    await wait(pollMilliseconds);
    const next = await read();
    if (next?.metadata.resourceVersion !== first.metadata.resourceVersion) {
      if (stringAt(next, 'spec', 'holderIdentity') !== '') return;
    }
  }
  throw new Error(`the lease kube-system/${name} of ${holder} is not renewed`);
}
