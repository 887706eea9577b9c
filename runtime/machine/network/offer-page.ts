/**
 * Keeps the set-up page open for a limited time. Few radios can be an access point and a client at once, so
 * the set-up network pauses regularly, and the machine looks for its own network.
 */
import { pause } from '../../base/clock.ts';
import type { NetworkFields } from '../../config/machine/site-network.ts';
import { joinMilliseconds, type NetworkChanges, type NetworkContext } from './network-changes.ts';
import type { OpenPage } from './open-page.ts';
import type { Contact } from './plan-change.ts';

export interface Page {
  /** Returns the change that a person has sent, once. */
  takeChange(): NetworkFields | null;
  /** The monotonic time of the last request; -Infinity if there was none. */
  visitedAt(): number;
}

export interface Offer extends NetworkContext {
  readonly changes: NetworkChanges;
  readonly page: Page;
  readonly ssid: string;
  /** Tells the agent how people reach the page. It is called in every round. */
  readonly announce: (open: OpenPage) => void;
  /** Tries a request of the cluster, if there is one. */
  readonly followRequest: () => Promise<void>;
}

const milliseconds = {
  open: 15 * 60_000,
  /** The time that is left at least after a change went back. */
  afterFailure: 5 * 60_000,
  /** The longest time for which the set-up network keeps the machine from its own. */
  betweenLooks: 90_000,
  /** A scan of all channels and a handshake. */
  search: 15_000,
  /** A person is at work for this time after a request. */
  visit: 3 * 60_000,
  betweenRetries: 5 * 60_000,
  round: 2_000,
};
const never = new AbortController().signal;

/** Resolves when the machine has contact again, or the time is over. The caller then closes the page. */
export async function offerPage(offer: Offer): Promise<void> {
  const { changes, links, clock } = offer;
  let [closesAt, retriesAt] = [clock.now() + milliseconds.open, clock.now() + milliseconds.betweenRetries];
  for (let contact = await links.observe(); !isBack(contact) && clock.now() < closesAt;) {
    // A radio through which the cluster's machines still reach each other is not taken.
    const ssid = links.hasRadio() && !contact.has('radio') ? offer.ssid : null;
    const fields = await awaitChange(offer, ssid, closesAt);
    if (fields !== null) {
      if (await changes.enter(fields)) return;
      closesAt = Math.max(closesAt, clock.now() + milliseconds.afterFailure);
      continue;
    }
    await links.use(changes.settings.network, { ssid: null, leased: links.leasedAddress() });
    await offer.followRequest();
    contact = await search(offer);
    if (contact.has('contact') || clock.now() < retriesAt) continue;
    if (await changes.retry()) return;
    retriesAt = clock.now() + milliseconds.betweenRetries;
  }
}

/** Another device on a cable may be the person for whom the page is open. */
function isBack(contact: Contact): boolean {
  return contact.has('router') || (contact.has('contact') && contact.has('joined'));
}

/** Serves the page until a change arrives, or until it is time to look for the network. */
async function awaitChange(
  { changes, page, links, clock, announce }: Offer,
  ssid: string | null,
  closesAt: number,
): Promise<NetworkFields | null> {
  const looksAt = clock.now() + milliseconds.betweenLooks;
  while (clock.now() < Math.min(closesAt, Math.max(looksAt, page.visitedAt() + milliseconds.visit))) {
    const open = { ssid, leased: links.leasedAddress() };
    await links.use(changes.settings.network, open);
    announce(open);
    const fields = page.takeChange();
    // The pause also lets the answer to a change reach the phone.
    await pause(clock, milliseconds.round, never);
    if (fields !== null) return fields;
  }
  return page.takeChange();
}

/** Gives the radio time to join the machine's own network, and to get an address there. */
async function search({ changes, links, clock }: Offer): Promise<Contact> {
  const began = clock.now();
  for (; ; await pause(clock, milliseconds.round, never)) {
    const contact = await links.observe();
    const limit = contact.has('joined') ? joinMilliseconds : milliseconds.search;
    if (isBack(contact) || !changes.usesWifi || clock.now() - began >= limit) return contact;
  }
}
