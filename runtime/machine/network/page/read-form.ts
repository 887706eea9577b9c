/** Turns the page's form into fields of `network`. Its messages are for people without a manual. Pure. */
import { isIP, isIPv4 } from 'node:net';
import { networkConflicts } from '../../../config/machine/network-conflicts.ts';
import { type Network, networkSchema } from '../../../config/machine/network-schema.ts';
import type { NetworkFields } from '../../../config/machine/site-network.ts';

export type FormOutcome = { readonly fields: NetworkFields } | { readonly fault: string };

/** The machine keeps this number of other Wi-Fi networks, because the new one may be a phone's, for a day. */
const maxOtherNetworks = 4;

/** @param country that of the image */
export function readForm(form: URLSearchParams, network: Network, country: string | undefined): FormOutcome {
  const isWifi = form.get('link') === 'wifi';
  const parts = [
    isWifi ? readWifi(form, network, country) : { fields: {} },
    readAddress(form, network, isWifi),
  ];
  const fault = parts.find((part) => 'fault' in part);
  if (fault) return fault;
  const fields = Object.assign({}, ...parts.map((part) => 'fields' in part && part.fields));
  return Object.keys(fields).length > 0
    ? { fields }
    : { fault: 'Nothing would change. Choose an automatic or a fixed address.' };
}

function readWifi(form: URLSearchParams, { wifi }: Network, imageCountry: string | undefined): FormOutcome {
  const [ssid, password] = [form.get('ssid') ?? '', form.get('wifiPassword') ?? ''];
  const others = (wifi?.networks ?? []).filter((one) => one.ssid !== ssid).slice(0, maxOtherNetworks);
  const country = wifi?.country ?? imageCountry;
  const entered = { ssid, ...(password !== '' && { password }) };
  const issue = networkSchema.safeParse({ wifi: { networks: [entered] } }).error?.issues[0];
  if (issue === undefined)
    return { fields: { wifi: { ...(country && { country }), networks: [entered, ...others] } } };
  return issue.path.at(-1) === 'ssid'
    ? { fault: 'Enter the name of the Wi-Fi network. It has up to 32 letters.' }
    : { fault: 'A Wi-Fi password has 8 to 63 characters, without accents. Check the password.' };
}

function readAddress(form: URLSearchParams, network: Network, isWifi: boolean): FormOutcome {
  const mode = form.get('addressing');
  if (mode === 'automatic') return { fields: withAddressing(network, isWifi, { dhcp: true, addresses: [] }) };
  if (mode !== 'fixed') return { fields: {} };
  const [address = '', mask = '', gateway = '', servers = ''] = ['address', 'mask', 'gateway', 'dns'].map(
    (name) => form.get(name)?.trim(),
  );
  const length = prefixLengthOf(mask);
  const dns = (servers || gateway).split(/[\s,]+/).filter(Boolean);
  if (!isIPv4(address))
    return { fault: 'Enter the machine’s address as four numbers, such as 192.168.1.20.' };
  if (length === null) return { fault: 'Enter the subnet mask, such as 255.255.255.0.' };
  if (!isIPv4(gateway)) return { fault: 'Enter the router’s address as four numbers, such as 192.168.1.1.' };
  if (!dns.every(isIP)) return { fault: 'Enter the name servers as addresses, or leave the field empty.' };
  const addressing = { dhcp: false, addresses: [`${address}/${length}`], gateway };
  const [conflict] = networkConflicts(networkSchema.parse({ interfaces: [{ name: 'eth0', ...addressing }] }));
  if (conflict)
    return { fault: `${conflict.path.includes('gateway') ? gateway : address} ${conflict.message}.` };
  return { fields: { ...withAddressing(network, isWifi, addressing), dns } };
}

/** Changes the entry of the link that the site uses, and keeps its VLANs and other fields. */
function withAddressing({ interfaces, bonds }: Network, isWifi: boolean, addressing: object): NetworkFields {
  const change = ({ gateway: _, ...link }: { gateway?: string | undefined }) =>
    Object.fromEntries(
      Object.entries({ ...link, ...addressing }).filter(
        ([, value]) => !Array.isArray(value) || value.length > 0,
      ),
    );
  if (!isWifi && bonds[0]) return { bonds: [change(bonds[0]), ...bonds.slice(1)] };
  const suitable = interfaces.filter(({ name }) => (name === 'wlan0') === isWifi);
  const present =
    suitable.find(({ gateway }) => gateway) ?? suitable.find(({ name }) => isWifi || name === 'eth0');
  const link = present ?? ({ name: isWifi ? 'wlan0' : 'eth0' } as object);
  return { interfaces: [change(link), ...interfaces.filter((one) => one !== present)] };
}

/** Accepts `255.255.255.0`, `24` and `/24`. */
function prefixLengthOf(mask: string): number | null {
  if (/^\/?([1-9]|[12]\d|3[0-2])$/.test(mask)) return Number(mask.replace('/', ''));
  const bits = isIPv4(mask) ? mask.split('.').map((part) => Number(part).toString(2).padStart(8, '0')) : [];
  return /^(1+)0*$/.exec(bits.join(''))?.[1]?.length ?? null;
}
