/** The files and packet filter with which a machine offers its set-up page. Pure. */
import { setUpLabel } from '../../base/cluster-network.ts';
import { machineSettingsPaths, type SettingsFile } from '../../config/machine/network-files.ts';
import { type OpenPage, pageAddresses } from './open-page.ts';

export const networkDirectory = `${machineSettingsPaths.systemd}/network`;
/** The page's TCP port, and the UDP port of its name server. Ports 80 and 53 may belong to applications. */
export const pagePort = 7480;

/** The `.network` file of a card or bond with a cable. */
export interface CableFile {
  readonly name: string;
  readonly hasDhcp: boolean;
}

export function accessPointFiles(ssid: string, password: string): readonly SettingsFile[] {
  // Every country allows channel 6.
  const wifi = `network={
\tssid=${Buffer.from(ssid).toString('hex')}
\tmode=2
\tfrequency=2437
\tkey_mgmt=WPA-PSK
\tproto=RSN
\tpairwise=CCMP
\tgroup=CCMP
\twps_disabled=1
\tpsk="${password}"
}
`;
  const link = `[Match]
Name=wlan0

[Network]
LinkLocalAddressing=no
IPv6AcceptRA=no
DHCPServer=yes

[Address]
Address=${pageAddresses.radio}/28
Label=${setUpLabel}

[DHCPServer]
PersistLeases=no
DefaultLeaseTimeSec=300
DNS=_server_address
EmitNTP=no
EmitTimezone=no
`;
  return [
    { path: machineSettingsPaths.wifi, content: wifi, mode: 0o600 },
    { path: `${networkDirectory}/00-access-point.network`, content: link },
  ];
}

/**
 * A cable gets no DHCP server, which would disturb the site. A link with a fixed address asks a new router
 * for a second address, without routes, so that phones on that router reach the page.
 */
export function cableFiles(cables: readonly CableFile[]): readonly SettingsFile[] {
  const direct = `[Address]
Address=${pageAddresses.cable}/16
Scope=link
Label=${setUpLabel}
DuplicateAddressDetection=ipv4
`;
  const lease = `
[Network]
DHCP=ipv4

[DHCPv4]
Label=${setUpLabel}
ClientIdentifier=mac
SendRelease=no
${['Gateway', 'Routes', 'DNS', 'NTP', 'Hostname'].map((name) => `Use${name}=no`).join('\n')}
`;
  return cables.map(({ name, hasDhcp }) => ({
    path: `${networkDirectory}/${name}.d/set-up.conf`,
    content: hasDhcp ? direct : direct + lease,
  }));
}

const table = 'inet trivet-set-up';
export const noPageRules = `table ${table}\ndelete table ${table}\n`;

/** A phone on the set-up network reaches DHCP, the name server and the page, and nothing else. */
export function pageRules({ ssid, leased }: OpenPage): string {
  const { radio, cable } = pageAddresses;
  const onlyPage = `iifname != "wlan0" accept
    udp dport 67 accept
    ip daddr ${radio} udp dport 53 accept
    ip daddr ${radio} tcp dport 80 accept
    drop`;
  const addresses = [cable, ...(ssid === null ? [] : [radio]), ...(leased === null ? [] : [leased])];
  const translations = [...new Set(addresses)].map(
    (address) => `ip daddr ${address} tcp dport 80 dnat ip to ${address}:${pagePort}`,
  );
  return `${noPageRules}table ${table} {
  chain phones {
    type filter hook prerouting priority -150;
    ${ssid === null ? '' : onlyPage}
  }
  chain page {
    type nat hook prerouting priority -110;
    iifname "pod*" accept
    ${translations.join('\n    ')}
    ${ssid === null ? '' : `ip daddr ${radio} udp dport 53 dnat ip to ${radio}:${pagePort}`}
  }
  chain incoming {
    type filter hook input priority -10;
    ct status dnat accept
    meta l4proto { tcp, udp } th dport ${pagePort} drop
  }
}
`;
}
