/**
 * Writes network settings as files for systemd-networkd, systemd-resolved, systemd-timesyncd and
 * wpa_supplicant. The builder writes the files for a recipe's settings into the image. A machine writes the
 * files for its `machine.yaml` below `/run`. Pure.
 */

import { BlockList, isIPv4 } from 'node:net';
import { isBonded } from './bonded-link.ts';
import type { Addressing, Bond, Network } from './network-schema.ts';
import { uplinkFiles } from './uplink-files.ts';

export interface SettingsFile {
  /** Absolute path on the device. */
  readonly path: string;
  readonly content: string;
  /** Default 0644. */
  readonly mode?: number;
}

/** The directories and names of the files. */
export interface SettingsPaths {
  readonly systemd: string;
  /**
   * The file name prefix for the links' files. systemd-networkd uses the first file that matches a link,
   * so `05-machine` overrides `10-recipe`, and both override the image's file for all Ethernet links,
   * `20-ethernet.network`.
   */
  readonly links: string;
  /** The configuration of wpa_supplicant. */
  readonly wifi: string;
  /** The settings of the second uplink, as JSON. */
  readonly uplink: string;
}

export const imageSettingsPaths: SettingsPaths = {
  systemd: '/usr/lib/systemd',
  links: '10-recipe',
  wifi: '/etc/wpa_supplicant/wpa_supplicant-wlan0.conf',
  uplink: '/usr/lib/trivet/second-uplink.json',
};

/** A file in /run hides the file with the same name in /usr/lib. */
export const machineSettingsPaths: SettingsPaths = {
  systemd: '/run/systemd',
  links: '05-machine',
  wifi: '/run/trivet/wifi.conf',
  uplink: '/run/trivet/second-uplink.json',
};

/** Only images with Wi-Fi have this file, which connects wpa_supplicant to the machine's own settings. */
export const wifiDropIn = '/usr/lib/systemd/system/wpa_supplicant@wlan0.service.d/machine.conf';

/** These empty files exist if the machine has a set-up password, and if the recipe switches the page off. */
export const setUpMarks = { password: '/run/trivet/set-up-page', off: '/usr/lib/trivet/network/no-page' };

export function networkFiles(network: Network, place = imageSettingsPaths): readonly SettingsFile[] {
  const files = network.bonds.flatMap((bond) => bondFiles(bond, place));
  for (const [index, link] of network.interfaces.entries())
    if (!isBonded(link, network.bonds)) files.push(...linkFiles(link, String(index + 1), place));
  if (network.dns.length > 0) {
    files.push(dropIn(place, 'resolved', `[Resolve]\nDNS=${network.dns.join(' ')}\n`));
  }
  return [...files, ...wifiFiles(network.wifi, place), ...uplinkFiles(network.secondUplink, place)];
}

/** @param servers time servers that replace Debian's. */
export function timeFiles(servers: readonly string[], place = imageSettingsPaths): readonly SettingsFile[] {
  return servers.length === 0 ? [] : [dropIn(place, 'timesyncd', `[Time]\nNTP=${servers.join(' ')}\n`)];
}

function bondFiles(bond: Bond, place: SettingsPaths): readonly SettingsFile[] {
  const { name, links, mode, mac, mtu } = bond;
  const device = [
    '[NetDev]',
    `Name=${name}`,
    'Kind=bond',
    ...(mac === undefined ? [] : [`MACAddress=${mac}`]),
    ...(mtu === undefined ? [] : [`MTUBytes=${mtu}`]),
    '',
    '[Bond]',
    `Mode=${mode}`,
    'MIIMonitorSec=100ms',
    ...(mode === '802.3ad' ? ['LACPTransmitRate=fast', 'TransmitHashPolicy=layer3+4'] : []),
  ];
  // A bond overwrites the current MAC addresses of its cards.
  const match = `${links[0]?.includes(':') ? 'PermanentMACAddress' : 'Name'}=${links.join(' ')}`;
  const directory = `${place.systemd}/network`;
  // With the number 0, these files come before those of `interfaces`, which may match `eth*`.
  const cardsFile = (owner: SettingsPaths): string => `${directory}/${owner.links}-0-${name}-cards.network`;
  return [
    { path: `${directory}/10-${name}.netdev`, content: `${device.join('\n')}\n` },
    { path: cardsFile(place), content: `[Match]\n${match}\n\n[Network]\nBond=${name}\n` },
    // An empty file hides the cards of the image's bond with the same name.
    ...(place === imageSettingsPaths ? [] : [{ path: cardsFile(imageSettingsPaths), content: '' }]),
    ...linkFiles(bond, `0-${name}`, place),
  ];
}

/** The files of a card or bond, and of its VLANs. */
function linkFiles(
  link: Network['interfaces'][number],
  suffix: string,
  place: SettingsPaths,
): readonly SettingsFile[] {
  const directory = `${place.systemd}/network`;
  const match = link.name === undefined ? `MACAddress=${link.mac}` : `Name=${link.name}`;
  const vlanLines = link.vlans.map(({ id }) => `VLAN=${vlanName(link.name, id)}`);
  return [
    {
      path: `${directory}/${place.links}-${suffix}.network`,
      content: networkFile(match, link, ['LinkLocalAddressing=ipv6', ...vlanLines]),
    },
    ...link.vlans.flatMap((vlan) => {
      const name = vlanName(link.name, vlan.id);
      const device = `[NetDev]\nName=${name}\nKind=vlan\n\n[VLAN]\nId=${vlan.id}\n`;
      return [
        { path: `${directory}/10-${name}.netdev`, content: device },
        { path: `${directory}/10-${name}.network`, content: networkFile(`Name=${name}`, vlan, []) },
      ];
    }),
  ];
}

function networkFile(
  match: string,
  { dhcp, addresses, gateway, routes, mtu }: Addressing,
  more: readonly string[],
): string {
  const isBeyond = gateway !== undefined && addresses.length > 0 && !isOnLink(gateway, addresses);
  const lines = [
    '[Match]',
    match,
    '',
    ...(mtu === undefined ? [] : ['[Link]', `MTUBytes=${mtu}`, '']),
    '[Network]',
    `DHCP=${dhcp ? 'yes' : 'no'}`,
    ...more,
    ...addresses.map((address) => `Address=${address}`),
    ...(gateway === undefined || isBeyond ? [] : [`Gateway=${gateway}`]),
    ...(isBeyond ? ['', '[Route]', `Gateway=${gateway}`, 'GatewayOnLink=yes'] : []),
    ...routes.flatMap((route) => routeSection(route, addresses)),
    // Multicast (discovery) uses this link even if no router has provided a default route.
    '',
    '[Route]',
    'Destination=224.0.0.0/4',
    'Scope=link',
    ...(dhcp
      ? [
          '',
          '[DHCPv4]',
          'UseHostname=no',
          'ClientIdentifier=mac',
          `UseMTU=${mtu === undefined ? 'yes' : 'no'}`,
        ]
      : []),
    ...(mtu === undefined ? [] : ['', '[IPv6AcceptRA]', 'UseMTU=no']),
  ];
  return `${lines.join('\n')}\n`;
}

function routeSection(
  { to, via, metric }: Addressing['routes'][number],
  addresses: readonly string[],
): readonly string[] {
  return [
    '',
    '[Route]',
    `Destination=${to}`,
    via === undefined ? 'Scope=link' : `Gateway=${via}`,
    ...(via === undefined || isOnLink(via, addresses) ? [] : ['GatewayOnLink=yes']),
    ...(metric === undefined ? [] : [`Metric=${metric}`]),
  ];
}

function vlanName(link: string | undefined, id: number): string {
  return `${link}.${id}`;
}

function dropIn(
  { systemd }: SettingsPaths,
  service: 'resolved' | 'timesyncd',
  content: string,
): SettingsFile {
  return { path: `${systemd}/${service}.conf.d/recipe.conf`, content };
}

function wifiFiles(wifi: Network['wifi'], place: SettingsPaths): readonly SettingsFile[] {
  if (wifi === undefined) return [];
  const networks = wifi.networks.map(({ ssid, password }) => {
    // In hexadecimal the name needs no quoting.
    const name = `ssid=${Buffer.from(ssid).toString('hex')}`;
    // A password is written in quotes, and a key of 64 hexadecimal digits without quotes. wpa_supplicant
    // reads the password up to the last quote of the line, so nothing in it is escaped.
    const isKey = password !== undefined && /^[0-9a-fA-F]{64}$/.test(password);
    const quoted = isKey ? password : `"${password}"`;
    const key = password === undefined ? 'key_mgmt=NONE' : `psk=${quoted}`;
    return `network={\n\t${name}\n\t${key}\n}\n`;
  });
  return [
    {
      path: place.wifi,
      content: `${wifi.country === undefined ? '' : `country=${wifi.country}\n`}${networks.join('')}`,
      mode: 0o600,
    },
    {
      path: `${place.systemd}/network/10-wifi.network`,
      content: networkFile('Name=wlan0', { dhcp: true, addresses: [], routes: [] }, []),
    },
  ];
}

/**
 * Whether the address is in one of the networks, or is an IPv6 link-local address. Some hosting companies
 * give a machine a single address (/32, /128) and a gateway outside of that network. The kernel accepts such
 * a gateway only if the configuration says that the gateway is on the link.
 * @param networks addresses with their prefix lengths, such as 192.0.2.11/24.
 */
function isOnLink(address: string, networks: readonly string[]): boolean {
  const familyOf = (text: string): 'ipv4' | 'ipv6' => (isIPv4(text) ? 'ipv4' : 'ipv6');
  const reached = new BlockList();
  reached.addSubnet('fe80::', 10, 'ipv6');
  for (const network of networks) {
    const [host = '', length = ''] = network.split('/');
    reached.addSubnet(host, Number(length), familyOf(host));
  }
  return reached.check(address, familyOf(address));
}
