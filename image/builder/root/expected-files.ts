/** Adds files that charts and CNI plugins expect on every node, and that no base package contains. */
import { placeLink, placeText } from './place.ts';

export async function placeExpectedFiles(tree: string): Promise<void> {
  await placeText(tree, 'etc/localtime', utcZone());
  // The CNI plugins of service meshes run these programs on the machine, not in a container.
  await placeLink(tree, 'usr/bin/nsenter', 'busybox');
  for (const program of ['iptables', 'ip6tables'])
    for (const ending of ['', '-save', '-restore'])
      await placeLink(tree, `usr/sbin/${program}${ending}`, 'xtables-nft-multi');
}

/** Returns the time zone UTC as a TZif file of version 2 (RFC 8536): one time type, and no transitions. */
function utcZone(): Uint8Array {
  const name = Buffer.from('UTC\0');
  const header = Buffer.alloc(44);
  header.write('TZif2');
  // The last two counts are those of the time types, and of the bytes of their names.
  header.writeUInt32BE(1, 36);
  header.writeUInt32BE(name.length, 40);
  const timeType = Buffer.alloc(6);
  const block = Buffer.concat([header, timeType, name]);
  return Buffer.concat([block, block, Buffer.from('\nUTC0\n')]);
}
