/**
 * Writes network settings as files for systemd-networkd, systemd-resolved, systemd-timesyncd and
 * wpa_supplicant. The builder writes the files for a recipe's settings into the image. A machine writes the
 * files for its `machine.yaml` below `/run`. Pure.
 */
import type { Network } from './network-schema.ts';
import { isOnLink } from './on-link.ts';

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
}

export const imageSettingsPaths: SettingsPaths = {
  systemd: '/usr/lib/systemd',
  links: '10-recipe',
  wifi: '/etc/wpa_supplicant/wpa_supplicant-wlan0.conf',
};

/** A file in /run hides the file with the same name in /usr/lib. */
export const machineSettingsPaths: SettingsPaths = {
  systemd: '/run/systemd',
  links: '05-machine',
  wifi: '/run/trivet/wifi.conf',
};

/** Only images with Wi-Fi have this file, which connects wpa_supplicant to the machine's own settings. */
export const wifiDropIn = '/usr/lib/systemd/system/wpa_supplicant@wlan0.service.d/machine.conf';

type Addressing = Pick<Network['interfaces'][number], 'dhcp' | 'addresses' | 'gateway'>;

export function networkFiles(network: Network, place = imageSettingsPaths): readonly SettingsFile[] {
  const directory = `${place.systemd}/network`;
  const files: SettingsFile[] = [];
  for (const [index, link] of network.interfaces.entries()) {
    const match = link.name === undefined ? `MACAddress=${link.mac}` : `Name=${link.name}`;
    const vlanNames = link.vlans.map((vlan) => vlanName(link.name, vlan.id));
    files.push({
      path: `${directory}/${place.links}-${index + 1}.network`,
      content: networkFile(match, link, [
        'LinkLocalAddressing=ipv6',
        ...vlanNames.map((name) => `VLAN=${name}`),
      ]),
    });
    for (const vlan of link.vlans) {
      const name = vlanName(link.name, vlan.id);
      const device = `[NetDev]\nName=${name}\nKind=vlan\n\n[VLAN]\nId=${vlan.id}\n`;
      files.push({ path: `${directory}/10-${name}.netdev`, content: device });
      files.push({ path: `${directory}/10-${name}.network`, content: networkFile(`Name=${name}`, vlan, []) });
    }
  }
  if (network.dns.length > 0) {
    files.push(dropIn(place, 'resolved', `[Resolve]\nDNS=${network.dns.join(' ')}\n`));
  }
  return [...files, ...wifiFiles(network.wifi, place)];
}

/** @param servers time servers that replace Debian's. */
export function timeFiles(servers: readonly string[], place = imageSettingsPaths): readonly SettingsFile[] {
  return servers.length === 0 ? [] : [dropIn(place, 'timesyncd', `[Time]\nNTP=${servers.join(' ')}\n`)];
}

function networkFile(
  match: string,
  { dhcp, addresses, gateway }: Addressing,
  more: readonly string[],
): string {
  const isBeyond = gateway !== undefined && addresses.length > 0 && !isOnLink(gateway, addresses);
  const lines = [
    '[Match]',
    match,
    '',
    '[Network]',
    `DHCP=${dhcp ? 'yes' : 'no'}`,
    ...more,
    ...addresses.map((address) => `Address=${address}`),
    ...(gateway === undefined || isBeyond ? [] : [`Gateway=${gateway}`]),
    ...(isBeyond ? ['', '[Route]', `Gateway=${gateway}`, 'GatewayOnLink=yes'] : []),
    // Multicast (discovery) uses this link even if no router has provided a default route.
    '',
    '[Route]',
    'Destination=224.0.0.0/4',
    'Scope=link',
    ...(dhcp ? ['', '[DHCPv4]', 'UseHostname=no', 'ClientIdentifier=mac', 'UseMTU=yes'] : []),
  ];
  return `${lines.join('\n')}\n`;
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
      content: networkFile('Name=wlan0', { dhcp: true, addresses: [], gateway: undefined }, []),
    },
  ];
}
