/**
 * The rules that note which pods accept connections, and whom pods reach, as text for `nft`. A connection
 * counts when the server agrees to it. The rules see it after the translation of Services. Pure.
 */
import { canonicalForm, familyOf } from '../../base/ip-address.ts';
import { fromPod, toPod } from '../../kubernetes/network/link-matches.ts';
import { dnsListener, dnsPort } from '../../kubernetes/network/node-network.ts';
import type { Contacts } from './calls.ts';

const table = 'inet trivet-contacts';
/** The list of a full set must fit an answer of the helper. */
const maxElements = 250;
const agrees = 'tcp flags & (syn | ack) == syn | ack';
const opens = `ct state new meta l4proto { udp, sctp } th dport != ${dnsPort}`;

export const noContactRules = `table ${table}\ndelete table ${table}\n`;

export const contactRules = `${noContactRules}table ${table} {
${familyRules('ip', 'ipv4_addr', `ip saddr != ${dnsListener}`)}
${familyRules('ip6', 'ipv6_addr', '')}
}
`;

/** Probes come from the node itself, so its connections have a set of their own. */
function familyRules(ip: string, type: string, unlessDns: string): string {
  const set = (name: string, of: string) =>
    `set ${name}-${ip} { type ${of}; size ${maxElements}; flags dynamic; }`;
  const hook = (name: string) => `chain ${name}-${ip} {\n    type filter hook ${name} priority 300;`;
  return `  ${set('accepted', type)}
  ${set('local', type)}
  ${set('called', `${type} . ${type}`)}
  ${hook('forward')}
    ${agrees} ${fromPod} add @accepted-${ip} { ${ip} saddr }
    ${agrees} ${toPod} add @called-${ip} { ${ip} daddr . ${ip} saddr }
    ${opens} ${toPod} add @accepted-${ip} { ${ip} daddr }
    ${opens} ${fromPod} add @called-${ip} { ${ip} saddr . ${ip} daddr }
  }
  ${hook('input')}
    ${agrees} ${fromPod} add @local-${ip} { ${ip} saddr }
    ${opens} ${fromPod} add @called-${ip} { ${ip} saddr . ${ip} daddr }
  }
  ${hook('output')}
    ${agrees} ${toPod} ${unlessDns} add @called-${ip} { ${ip} daddr . ${ip} saddr }
    ${opens} ${toPod} add @local-${ip} { ${ip} daddr }
  }`;
}

/**
 * Returns null if a set has had no room for all contacts.
 * @param list runs `nft`, and returns its output
 */
export async function readContacts(
  list: (input: string) => Promise<string>,
  addresses: readonly string[],
  isProbed: boolean,
): Promise<Contacts | null> {
  const contacts = { wasCalled: false, called: [] as string[] };
  for (const address of addresses) {
    const ip = familyOf(address) === 'IPv6' ? 'ip6' : 'ip';
    for (const name of ['called', 'accepted', ...(isProbed ? [] : ['local'])]) {
      const text = await list(`list set ${table} ${name}-${ip}\n`);
      if (!text.includes(`set ${name}-${ip} {`)) return null;
      const elements = /elements = \{([^}]*)\}/.exec(text)?.[1]?.split(',') ?? [];
      if (elements.length >= maxElements) return null;
      for (const [pod = '', peer] of elements.map((one) =>
        one
          .trim()
          .split(' . ')
          .map((part) => canonicalForm(part)),
      )) {
        if (pod !== canonicalForm(address)) continue;
        if (peer) contacts.called.push(peer);
        else contacts.wasCalled = true;
      }
    }
  }
  return contacts;
}
