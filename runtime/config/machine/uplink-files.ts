/**
 * The files for the second uplink. systemd-networkd puts the link's routes into a table of their own, which
 * only the rules of `runtime/machine/uplink/` bring into use. Pure.
 */

import { uplinkLabel } from '../../base/cluster-network.ts';
import { uplinkUnit } from '../../components/uplink/declaration.ts';
import type { SecondUplink } from './uplink-schema.ts';

/** The number of the routing table, and of the link's group, by which the firewall knows the link. */
export const uplinkNumber = 7443;
/** Below systemd's directory. It comes before the files of all other links. */
export const uplinkNetworkName = 'network/00-second-uplink.network';
/** An image has these files only if its recipe asks for them. */
export const uplinkPrograms = {
  unit: uplinkUnit,
  modem: '/usr/sbin/ModemManager',
};

/** Quotes the line of a recipe that adds the programs for this link. */
export function recipeLineFor(link: string | undefined): string {
  return `"network: { secondUplink: ${link === 'modem' ? '{ modem: {} }' : '{}'} }"`;
}

/** The settings that a mobile network has assigned. */
export interface Assigned {
  /** With the prefix length. */
  readonly address: string;
  readonly gateway: string | undefined;
  readonly mtu: string | undefined;
}

export function uplinkFiles(
  uplink: SecondUplink | undefined,
  place: { readonly systemd: string; readonly uplink: string },
) {
  if (uplink === undefined) return [];
  const { link } = uplink;
  // An empty file hides the image's. A modem gets its file when it has connected.
  const content = link === undefined || link === 'modem' ? '' : uplinkNetworkFile(link, null);
  return [
    { path: place.uplink, content: `${JSON.stringify(uplink)}\n`, mode: 0o600 },
    { path: `${place.systemd}/${uplinkNetworkName}`, content },
  ];
}

/** @param assigned null for DHCP */
export function uplinkNetworkFile(link: string, assigned: Assigned | null): string {
  const byName = `${link.includes(':') ? 'MACAddress' : 'Name'}=${link}`;
  return `[Match]
${link === 'usb' ? 'Property=TRIVET_USB=1\nType=!wlan can\nName=!eth0' : byName}

[Link]
Group=${uplinkNumber}
${assigned?.mtu === undefined ? '' : `MTUBytes=${assigned.mtu}\n`}
[Network]
LinkLocalAddressing=no
IPv6AcceptRA=no
${assigned === null ? dhcpLines : fixedLines(assigned)}`;
}

const dhcpLines = `DHCP=ipv4

[DHCPv4]
Label=${uplinkLabel}
RouteTable=${uplinkNumber}
ClientIdentifier=mac
UseMTU=yes
UseHostname=no
UseNTP=no
UseDNS=no
RequestOptions=6
`;

function fixedLines({ address, gateway }: Assigned): string {
  return `
[Address]
Address=${address}
Label=${uplinkLabel}
AddPrefixRoute=no

[Route]
Destination=0.0.0.0/0
Table=${uplinkNumber}
${gateway === undefined ? 'Scope=link' : `Gateway=${gateway}\nGatewayOnLink=yes`}
`;
}
