/** Keeps the roster up to date with the members' reports. Only the leader writes it. */
import { defaultPeerPort, isLinkLocal, parseEndpoint } from '../../peers/address-book.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { putRecord } from '../own-records.ts';
import type { Report, ReportBook } from './reports.ts';
import { type Member, memberRecord, readMember, readRoster, removedKey } from './roster.ts';

export interface OwnEntry {
  readonly ownReport: () => Report;
  readonly ownAddress: () => string;
}

export class RosterKeeper {
  readonly #context: MemberContext;
  readonly #book: ReportBook;
  readonly #own: OwnEntry;

  constructor(context: MemberContext, book: ReportBook, own: OwnEntry) {
    this.#context = context;
    this.#book = book;
    this.#own = own;
  }

  /** The roster. Before it is written, the founder is the only member. */
  members(): readonly Member[] {
    const { replica, identity } = this.#context;
    const members = readRoster(replica.machine.view);
    if (members.length > 0) return members;
    return [this.#memberOf(identity.id, this.#own.ownReport(), this.#own.ownAddress())];
  }

  /** Updates the roster with what the members report about themselves, such as their names and addresses. */
  async update(): Promise<void> {
    const { identity, store, replica } = this.#context;
    const view = replica.machine.view;
    const own = this.#memberOf(identity.id, this.#own.ownReport(), this.#own.ownAddress());
    const others = readRoster(view).flatMap((member) => {
      const received = this.#book.get(member.id);
      return received && member.id !== identity.id
        ? [this.#memberOf(member.id, received.report, received.address)]
        : [];
    });
    for (const member of [own, ...others]) {
      const known = readMember(view, member.id);
      if (known && JSON.stringify(known) === JSON.stringify(member)) continue;
      await store.transact({
        // The member may have been removed meanwhile.
        compare: [{ target: 'modifyRevision', key: removedKey(member.id), is: 0 }],
        success: [putRecord(memberRecord, member, member.id)],
      });
    }
  }

  #memberOf(id: NodeId, report: Report, address: string): Member {
    const { name, version, failureDomain, weight } = report;
    const known = readMember(this.#context.replica.machine.view, id);
    const spareOnly = known?.spareOnly ?? false;
    return {
      id,
      name,
      address: betterForOthers(known?.address, address, report.hosts),
      version,
      failureDomain,
      weight,
      spareOnly,
      ...(report.isWitness && { isWitness: true }),
    };
  }
}

/**
 * Chooses the address for the roster. Machines on other links, and machines with several links, cannot use a
 * link-local IPv6 address. So the roster keeps any other kind of address for as long as the machine has that
 * address, even if the machine last connected from a link-local address.
 */
function betterForOthers(known: string | undefined, seen: string, hosts: readonly string[]): string {
  const knownHost = parseEndpoint(known ?? '', defaultPeerPort)?.host;
  const seenHost = parseEndpoint(seen, defaultPeerPort)?.host ?? '';
  const isKept =
    known !== undefined &&
    knownHost !== undefined &&
    isLinkLocal(seenHost) &&
    !isLinkLocal(knownHost) &&
    hosts.includes(knownHost);
  return isKept ? known : seen;
}
