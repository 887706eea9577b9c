/**
 * A machine's contacts show that its network works. A version on trial must regain those that the machine
 * had just before its restart. Pure.
 */
import type { ClusterStatus } from '../../admin/protocol.ts';

export const contactKinds = ['peer', 'source', 'router'] as const;
export type Contact = (typeof contactKinds)[number];

/** Whether each contact answers. A kind is left out if the site has no other machine, or no source. */
export type Contacts = { readonly [Kind in Contact]?: boolean };

export interface ContactProbe {
  readonly probeContacts: () => Promise<Contacts>;
  /** Seconds on a monotonic clock. */
  readonly now: () => number;
  readonly pause: (seconds: number) => Promise<void>;
}

export const noContacts: Contacts = { peer: false, source: false, router: false };

const pauseSeconds = 5;
const titles: Readonly<Record<Contact, string>> = {
  peer: 'the other machines',
  source: 'the update source',
  router: 'the router',
};

export function peerContact({ self, nodes }: Pick<ClusterStatus, 'self' | 'nodes'>): Contacts {
  const others = nodes.filter(({ id }) => id !== self.id);
  return others.length === 0 ? {} : { peer: others.some(({ online }) => online) };
}

/** The router counts only without a better contact, because a version may rightly drop its route. */
export function contactsToKeep(...probes: readonly Contacts[]): Contact[] {
  const present = contactKinds.filter((kind) => probes.some((contacts) => contacts[kind]));
  return present.length > 1 ? present.filter((kind) => kind !== 'router') : present;
}

/** Returns those of the contacts that have not answered once before the deadline. */
export async function awaitContacts(
  wanted: readonly Contact[],
  deadlineSeconds: number,
  { probeContacts, now, pause }: ContactProbe,
): Promise<readonly Contact[]> {
  let missing = wanted;
  while (missing.length > 0) {
    const contacts = await probeContacts();
    missing = missing.filter((kind) => contacts[kind] === false);
    if (missing.length === 0 || now() >= deadlineSeconds) break;
    await pause(pauseSeconds);
  }
  return missing;
}

export function describeContacts(contacts: readonly Contact[]): string {
  return contacts.map((kind) => titles[kind]).join(' or ');
}
