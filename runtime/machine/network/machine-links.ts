/**
 * The links of a real machine: writes the files of systemd-networkd and wpa_supplicant, and reloads these.
 */
import { existsSync, globSync, rmSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import path from 'node:path';
import { setUpLabel } from '../../base/cluster-network.ts';
import { readTextIfPresent } from '../../base/files/durable.ts';
import {
  imageSettingsPaths,
  machineSettingsPaths,
  type SettingsFile,
} from '../../config/machine/network-files.ts';
import type { Network } from '../../config/machine/network-schema.ts';
import { machineNetworkFiles } from '../../config/machine/read-settings.ts';
import { replaceFile } from '../../config/machine/set-up-machine.ts';
import { uplinkNetworkName } from '../../config/machine/uplink-files.ts';
import { probe } from '../uplink/observe-uplinks.ts';
import { runProgram } from '../uplink/run-program.ts';
import type { Links } from './network-changes.ts';
import { type OpenPage, pageAddresses, runDirectory } from './open-page.ts';
import {
  accessPointFiles,
  type CableFile,
  cableFiles,
  networkDirectory,
  noPageRules,
  pageRules,
} from './page-files.ts';
import type { Contact } from './plan-change.ts';

/** The files that a change or the page can write, with the service that reads them. */
const ownFiles = {
  'reload-or-restart systemd-networkd': [
    `${networkDirectory}/{00-access-point,${machineSettingsPaths.links}-*,10-*}.{network,netdev}`,
    `${networkDirectory}/*.d/set-up.conf`,
  ],
  'reload-or-restart systemd-resolved': [`${machineSettingsPaths.systemd}/resolved.conf.d/recipe.conf`],
  // Without a radio, the unit does not run.
  'try-restart wpa_supplicant@wlan0': [machineSettingsPaths.wifi],
};
/** Exists while files and services may differ, so that the start after a crash reloads all services. */
const unfinishedFile = `${runDirectory}/unfinished`;
const probeMilliseconds = 5_000;

export class MachineLinks implements Links {
  readonly imageWifi = readImageWifi();
  readonly #password: string;
  #cables: readonly CableFile[] | null = null;
  #rules = '';

  /** @param password of the set-up network */
  constructor(password: string) {
    this.#password = password;
  }

  async use(network: Network, page?: OpenPage): Promise<void> {
    this.#cables = page ? (this.#cables ?? listCables()) : null;
    const wanted = [
      ...machineNetworkFiles(network),
      ...cableFiles(this.#cables ?? []),
      ...(page?.ssid ? accessPointFiles(page.ssid, this.#password) : []),
    ];
    // The filter is there for as long as the set-up network.
    if (page?.ssid) await this.#filter(pageRules(page));
    await applyFiles(new Map(wanted.map((file) => [file.path, file])), Boolean(page?.ssid));
    await this.#filter(page ? pageRules(page) : noPageRules);
  }

  async observe(probes: readonly string[] = []): Promise<Contact> {
    const words = (await runProgram('/usr/lib/trivet/network/observe-contact', [])).split('\n');
    const proxy = URL.parse(process.env.HTTPS_PROXY ?? '');
    // Behind a proxy, the machine reaches no server itself.
    const viaProxy = proxy
      ? [`${proxy.hostname}:${proxy.port || (proxy.protocol === 'https:' ? 443 : 80)}`]
      : [];
    const reaches =
      probes.length > 0 && (await probe([...viaProxy, ...probes], undefined, probeMilliseconds));
    return new Set([...words, ...(reaches ? ['server'] : [])]) as Contact;
  }

  async forgetNeighbours(): Promise<void> {
    for (const name of siteLinks()) {
      const known: readonly { dst: string; state: string[] }[] = JSON.parse(
        await runProgram('ip', ['-json', 'neighbour', 'show', 'dev', name]).catch(() => '[]'),
      );
      // The entries stay, because they are the list of those whom a site without a router can ask.
      const lines = known
        .filter(({ state }) => state.includes('REACHABLE'))
        .map(({ dst }) => `neighbour change ${dst} dev ${name} nud stale\n`);
      await runProgram('ip', ['-force', '-batch', '-'], lines.join('')).catch(() => {});
    }
  }

  leasedAddress(): string | null {
    const fixed: readonly string[] = Object.values(pageAddresses);
    return networkInterfaces()[setUpLabel]?.find(({ address }) => !fixed.includes(address))?.address ?? null;
  }

  hasRadio(): boolean {
    const uplink = readTextIfPresent('/sys/class/net/wlan0/netdev_group');
    // A radio that is the second uplink has another group.
    return this.imageWifi !== null && uplink?.trim() === '0';
  }

  async #filter(rules: string): Promise<void> {
    if (rules === this.#rules) return;
    const file = path.join(runDirectory, 'filter.nft');
    replaceFile(file, rules, 0o600);
    await runProgram('nft', ['-f', file]);
    this.#rules = rules;
  }
}

async function applyFiles(wanted: ReadonlyMap<string, SettingsFile>, takesRadio: boolean): Promise<void> {
  const wasUnfinished = existsSync(unfinishedFile);
  const services = Object.entries(ownFiles);
  // The DHCP server must run only while the radio is away from the site's network.
  for (const [command, patterns] of takesRadio ? services.toReversed() : services) {
    const own = [...wanted.keys()].filter((file) => patterns.some((one) => path.matchesGlob(file, one)));
    const changed = [...new Set([...globSync(patterns), ...own])].filter(
      (file) => readTextIfPresent(file) !== (wanted.get(file)?.content ?? null),
    );
    if (changed.length === 0 && !wasUnfinished) continue;
    replaceFile(unfinishedFile, '', 0o600);
    for (const file of changed) {
      const { content, mode = 0o644 } = wanted.get(file) ?? {};
      if (content === undefined) rmSync(file);
      else replaceFile(file, content, mode);
      // networkd neither changes nor removes a bond or VLAN that exists.
      const device = /\/10-(.*)\.netdev$/.exec(file)?.[1];
      if (device) await runProgram('ip', ['link', 'delete', 'dev', device]).catch(() => {});
    }
    if (command.includes('wpa_supplicant') && readImageWifi() === null) continue;
    await runProgram('systemctl', command.split(' '));
  }
  rmSync(unfinishedFile, { force: true });
}

function siteLinks(): readonly string[] {
  return globSync('{eth,bond[0-9],wlan,usb}*', { cwd: '/sys/class/net' });
}

/** networkd notes the file of each link. Cards of a bond have no addresses. */
function listCables(): readonly CableFile[] {
  const files = siteLinks()
    .filter(
      (name) =>
        !name.startsWith('wlan') && !name.includes('.') && !existsSync(`/sys/class/net/${name}/master`),
    )
    .map((name) => readTextIfPresent(`/sys/class/net/${name}/ifindex`)?.trim())
    .flatMap(
      (index) =>
        /^NETWORK_FILE=(.*)$/m.exec(readTextIfPresent(`/run/systemd/netif/links/${index}`) ?? '')?.[1] ?? [],
    )
    .filter((file) => !file.endsWith(uplinkNetworkName));
  return [...new Set(files)].map((file) => ({
    name: path.basename(file),
    hasDhcp: /^DHCP=yes$/m.test(readTextIfPresent(file) ?? ''),
  }));
}

function readImageWifi(): Links['imageWifi'] {
  const text = readTextIfPresent(imageSettingsPaths.wifi);
  return text === null
    ? null
    : { country: /^country=(.*)$/m.exec(text)?.[1], hasNetworks: /^network=/m.test(text) };
}
