/** A machine in a shop with one Wi-Fi router. Time passes as soon as the code under test waits. */
import path from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import type { Network } from '../../../config/machine/network-schema.ts';
import { type Links, NetworkChanges, type NetworkContext } from '../network-changes.ts';
import type { OpenPage } from '../open-page.ts';
import { type Contact, settingsIn } from '../plan-change.ts';

export const wifiWith = (password: string) => ({ networks: [{ ssid: 'shop', password }] });
export const factorySettings = `# From the factory.
hostname: oslo-1
network:
  wifi: ${JSON.stringify(wifiWith('old password'))}
`;

export function pathsIn(directory: string) {
  const at = (name: string) => path.join(directory, name);
  return { request: at('request'), state: at('state'), unsaved: at('unsaved'), toPassOn: at('pass-on') };
}

export class FakeShop implements Links {
  routerPassword = 'old password';
  /** Replaces what the machine observes. */
  contact: ((network: Network) => Contact) | null = null;
  imageWifi: Links['imageWifi'] = { country: undefined, hasNetworks: false };
  network = settingsIn(factorySettings).network;
  page: OpenPage | undefined;
  seconds = 0;
  /** Called whenever time has passed. It may throw, as a power cut would end the program. */
  onTime = (): void => {};
  readonly lines: string[] = [];
  readonly context: NetworkContext;

  constructor(directory: string) {
    const clock: Clock = {
      now: () => this.seconds * 1_000,
      wallNow: () => this.seconds * 1_000,
      after: (milliseconds, run) => {
        this.seconds += milliseconds / 1_000;
        this.onTime();
        queueMicrotask(run);
        return () => {};
      },
    };
    const log = (line: string) => void this.lines.push(line);
    this.context = {
      links: this,
      paths: pathsIn(directory),
      clock,
      bootId: 'first',
      log,
      save: async () => {},
    };
  }

  get savedText(): string {
    return readTextIfPresent(this.context.paths.unsaved) ?? factorySettings;
  }

  /** Starts with what is on the disk. */
  boot(): NetworkChanges {
    this.network = settingsIn(this.savedText).network;
    return new NetworkChanges(this.context, this.savedText);
  }

  async use(network: Network, page?: OpenPage): Promise<void> {
    [this.network, this.page] = [network, page];
  }

  async observe(probes: readonly string[] = []): Promise<Contact> {
    if (this.contact) return this.contact(this.network);
    const { wifi, interfaces, dns } = this.network;
    if (this.page?.ssid || !wifi?.networks.some(({ password }) => password === this.routerPassword))
      return new Set();
    if (interfaces.some(({ gateway }) => gateway && gateway !== '192.0.2.1')) return new Set(['joined']);
    const server = probes.length > 0 && !dns.includes('192.0.2.254') ? (['server'] as const) : [];
    return new Set(['joined', 'radio', 'router', 'contact', ...server]);
  }

  async forgetNeighbours(): Promise<void> {}
  leasedAddress = () => null;
  hasRadio = () => this.imageWifi !== null;
}
