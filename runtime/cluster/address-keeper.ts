/** Keeps the address book on disk, so that after a restart, a node finds its peers without discovery. */

import path from 'node:path';
import * as z from 'zod';
import type { BackgroundFiles } from '../base/files/background-files.ts';
import { readTextIfPresent } from '../base/files/durable.ts';
import { defineRecord } from '../base/records/record.ts';
import { AddressBook, defaultPeerPort, parseEndpoint } from '../peers/address-book.ts';
import { formatEndpoint } from '../peers/endpoint.ts';
import type { NodeId } from '../raft/types.ts';

export const peersRecord = defineRecord({
  title: 'the addresses of the peers',
  place: { file: 'peers.json' },
  version: 1,
  schema: z.array(z.object({ id: z.string().regex(/^[0-9a-f]{16}$/), address: z.string() })).readonly(),
  empty: [],
  whenDamaged: 'useEmpty',
});

export interface AddressKeeper {
  readonly book: AddressBook;
  /**
   * Adds an address that the roster or the leader (`from`) names for the node. The address is tried first, or
   * last if it is link-local. If the same source named the same address last time, nothing changes.
   */
  learn(id: NodeId, address: string, from?: 'roster' | 'leader'): void;
  /**
   * Writes the file, unless the last write had the same content. Resolves when the file is durable, or when
   * writing has failed. A failed write is ignored: it can only make the next start slower.
   */
  save(): Promise<void>;
}

export function openAddressKeeper(dataDirectory: string, files: BackgroundFiles): AddressKeeper {
  const file = path.join(dataDirectory, 'peers.json');
  const book = new AddressBook();
  // Each source has its own map. With a common map, two sources that disagree would replace each other's
  // address again and again.
  const told = { roster: new Map<NodeId, string>(), leader: new Map<NodeId, string>() };
  let [savedText, saved] = ['', Promise.resolve()];
  for (const { id, address } of readHints(file)) {
    const endpoint = parseEndpoint(address, defaultPeerPort);
    if (endpoint) book.addLast(id as NodeId, endpoint);
  }
  return {
    book,
    learn: (id, address, from = 'roster') => {
      const endpoint = parseEndpoint(address, defaultPeerPort);
      if (endpoint === null || told[from].get(id) === address) return;
      told[from].set(id, address);
      book.add(id, endpoint);
    },
    save: () => {
      const hints = book.entries().map(({ id, endpoint }) => ({ id, address: formatEndpoint(endpoint) }));
      const text = `${peersRecord.encode(hints)}\n`;
      if (text === savedText) return saved;
      savedText = text;
      saved = files.write(file, text).catch(() => {
        // The next call of `save` tries again.
        if (savedText === text) savedText = '';
      });
      return saved;
    },
  };
}

function readHints(file: string) {
  try {
    return peersRecord.decode(readTextIfPresent(file));
  } catch {
    // The addresses are only hints, so a file that cannot be read must not stop the agent.
    return [];
  }
}
