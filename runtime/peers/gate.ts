/**
 * The two checks that a machine must pass to connect as a member. `denied` refuses removed nodes. While a
 * machine is connected, `instances` refuses every other machine with the same identity.
 */
import type { DenyList } from './deny-list.ts';
import type { InstanceGuard } from './instances.ts';

export interface PeerGate {
  readonly denied: DenyList;
  readonly instances: InstanceGuard;
}
