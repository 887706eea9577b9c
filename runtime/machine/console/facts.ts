/** The facts that the status screen shows. */
import type { ClusterStatus, EnrolmentAnswer } from '../../admin/protocol.ts';
import type { Observation } from './summary.ts';

export interface ConsoleFacts extends Pick<Observation, 'site' | 'uplink'> {
  /** The machine's host name, which is shown until the agent answers for the first time. */
  readonly hostName: string;
  readonly addresses: readonly InterfaceAddress[];
  /** The agent's last status; null until it answers for the first time. */
  readonly status: ClusterStatus | null;
  /** The leader's last answer about enrolment; null if there is none. */
  readonly enrolment: EnrolmentAnswer | null;
  /** When the agent stopped answering, and why; null while it answers. */
  readonly silence: { readonly since: Date; readonly reason: string } | null;
}

export interface InterfaceAddress {
  readonly name: string;
  readonly address: string;
}

/**
 * The addresses from `os.networkInterfaces()` by which a person can reach the machine. Link-local ones come
 * last.
 */
export function usableAddresses(
  interfaces: Readonly<
    Record<string, readonly { readonly address: string; readonly internal: boolean }[] | undefined>
  >,
): InterfaceAddress[] {
  return Object.entries(interfaces)
    .flatMap(([name, infos = []]) =>
      infos.filter(({ internal }) => !internal).map(({ address }) => ({ name, address })),
    )
    .sort((a, b) => Number(isOfLink(a.address)) - Number(isOfLink(b.address)) || compare(a.name, b.name));
}

function isOfLink(address: string): boolean {
  return /^(169\.254\.|fe[89ab][0-9a-f]:)/i.test(address);
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
