/** Finds the host's ports that the lab's router forwards to a machine. */
import type { Machine } from '../machine/machine.ts';
import type { Forward, Gateway } from './gateway.ts';
import { askStatus } from './observe.ts';
import { waitUntil } from './wait.ts';

const limitSeconds = 600;

/** Asks repeatedly, because a busy machine may not answer in time. Rejects with `WaitError`. */
export function findForward(gateway: Gateway, machine: Machine): Promise<Forward> {
  let own: readonly string[] = [];
  const what = `the router forwards a port to ${machine.name}`;
  const report = (): string => `The machine has these addresses: ${own.join(', ') || 'none'}`;
  return waitUntil({ what, limitSeconds, pauseMilliseconds: 2_000, report }, async () => {
    const status = await askStatus(machine);
    own = status?.nodes.find(({ id }) => id === status.self.id)?.hosts ?? [];
    return gateway.forwards.find(({ address }) => own.includes(address)) ?? null;
  });
}
