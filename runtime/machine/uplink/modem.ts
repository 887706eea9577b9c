/** Keeps a modem connected through ModemManager's `mmcli`, and describes its link for systemd-networkd. */
import { createHash } from 'node:crypto';
import { isIPv4 } from 'node:net';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { messageOf } from '../../base/message-of.ts';
import { uplinkNetworkFile } from '../../config/machine/uplink-files.ts';
import type { ModemSettings } from '../../config/machine/uplink-schema.ts';
import { type PinAttempt, pinAttemptsRecord, refusePin } from './pin-rule.ts';
import type { RunProgram } from './run-program.ts';

export interface ModemOptions {
  readonly settings: ModemSettings;
  readonly run: RunProgram;
  readonly bootId: string;
  readonly attemptsFile: string;
  /** Gets the text of the link's `.network` file. */
  readonly configureLink: (text: string) => Promise<void>;
}

/** The fields of mmcli's JSON. It writes `--` for a missing value. */
interface ModemFacts {
  readonly state: string;
  readonly 'state-failed-reason': string;
  readonly 'unlock-required': string;
  readonly 'unlock-retries': readonly string[];
  readonly sim: string;
  readonly bearers: readonly string[];
}

interface Bearer {
  readonly status: { readonly connected: string; readonly interface: string };
  readonly 'ipv4-config': Readonly<Record<'method' | 'address' | 'prefix' | 'gateway' | 'mtu', string>> & {
    readonly dns: readonly string[];
  };
}

/** Modems can hang, or keep a connection that the network has dropped. After these rounds, one is reset. */
const roundsToReset = 45;
/** Providers block devices that try to connect too often. */
const roundsBetweenTries = 3;

export class Modem {
  /** Full sentences on why the modem is not connected. */
  fault: string | null = 'The modem is starting.';
  nameServers: readonly string[] = [];
  readonly #options: ModemOptions;
  #failedRounds = 0;
  #restingRounds = 0;
  #connections = 0;

  constructor(options: ModemOptions) {
    this.#options = options;
  }

  /** @param works whether the last probe through the modem has succeeded */
  async round(works: boolean): Promise<void> {
    this.#failedRounds = works ? 0 : this.#failedRounds + 1;
    this.fault = await this.#step().catch((error) => {
      const { pin, password, user, apn } = this.#options.settings;
      const secrets = [password, pin, user, apn].filter((value) => value !== undefined);
      const reason = secrets.reduce((text, value) => text.replaceAll(value, '…'), messageOf(error));
      return `The modem does not connect (${reason}). Check the antenna, and apn, user, password and roaming in network.secondUplink.modem.`;
    });
  }

  async #step(): Promise<string | null> {
    const [modem] = (await this.#ask<{ 'modem-list': string[] }>('-L'))['modem-list'];
    if (modem === undefined)
      return 'No modem was found. Plug it in, or set "link: usb" for a stick that works as a router.';
    const read = async () => (await this.#ask<{ modem: { generic: ModemFacts } }>('-m', modem)).modem.generic;
    const facts = await read();
    if (facts.state === 'locked') return this.#unlock(facts, read);
    if (this.#failedRounds >= roundsToReset) return this.#reset(modem);
    if (facts.state === 'failed')
      return `The modem has failed (${facts['state-failed-reason']}). Check that it has a working SIM.`;
    if (['unknown', 'initializing'].includes(facts.state)) return 'The modem is starting.';
    if (this.#attempts().length > 0) this.#saveAttempts([]);
    if (facts.state === 'connected') return this.#configure(facts);
    if (this.#restingRounds-- > 0) return this.fault;
    this.#restingRounds = roundsBetweenTries;
    await this.#connect(modem);
    this.#restingRounds = 0;
    return this.#configure(await read());
  }

  async #unlock(facts: ModemFacts, read: () => Promise<ModemFacts>): Promise<string> {
    const { settings, bootId, run } = this.#options;
    if (facts['unlock-required'] !== 'sim-pin')
      return `The SIM or the modem is locked (${facts['unlock-required']}). Ask the provider for the code, and enter it on another device.`;
    if (settings.pin === undefined)
      return 'The SIM needs a PIN. Set network.secondUplink.modem.pin in machine.yaml.';
    const attempt = { bootId, digest: createHash('sha256').update(settings.pin).digest('hex') };
    const left = /(?:^|,)sim-pin \((\d+)\)/.exec(facts['unlock-retries'].join())?.[1];
    const refusal = refusePin(attempt, this.#attempts(), left === undefined ? null : Number(left));
    if (refusal !== null) return refusal;
    // The record stays until the modem is seen unlocked, because some modems confirm a wrong PIN.
    this.#saveAttempts([...this.#attempts(), attempt]);
    const answer = await run('mmcli', ['-i', facts.sim, `--pin=${settings.pin}`]).catch(() => null);
    if (answer !== null && ['--', 'sim-pin2'].includes((await read())['unlock-required']))
      this.#saveAttempts([]);
    return 'The SIM is checking the PIN.';
  }

  async #reset(modem: string): Promise<string> {
    const { run } = this.#options;
    this.#failedRounds = 0;
    await run('mmcli', ['-m', modem, '--reset']).catch(() => run('mmcli', ['-m', modem, '--disable']));
    return 'The modem is restarting, because nothing came through. Check the reception and the contract.';
  }

  /** The PIN is never passed here, because ModemManager would send it at each try. */
  async #connect(modem: string): Promise<void> {
    const { apn, user, password, roaming } = this.#options.settings;
    const fields = Object.entries({ apn, user, password, 'ip-type': 'ipv4', 'allow-roaming': roaming });
    const text = fields.flatMap(([name, value]) => (value === undefined ? [] : `${name}="${value}"`)).join();
    await this.#options.run('mmcli', ['-m', modem, '--timeout=120', `--simple-connect=${text}`]);
    this.#connections++;
  }

  async #configure({ bearers }: ModemFacts): Promise<string | null> {
    for (const bearer of bearers) {
      const { status, 'ipv4-config': config } = (await this.#ask<{ bearer: Bearer }>('-b', bearer)).bearer;
      if (status.connected !== 'yes') continue;
      if (config.method === 'ppp')
        return 'The modem offers only PPP, which is not supported. Switch it to QMI, MBIM or ECM.';
      if (config.method !== 'dhcp' && !isIPv4(config.address)) continue;
      const assigned = {
        address: `${config.address}/${config.prefix}`,
        gateway: isIPv4(config.gateway) ? config.gateway : undefined,
        mtu: Number(config.mtu) > 0 ? config.mtu : undefined,
      };
      const file = uplinkNetworkFile(status.interface, config.method === 'dhcp' ? null : assigned);
      this.nameServers = config.dns.filter((server) => isIPv4(server));
      // The changed comment makes networkd set up the link again for each connection.
      await this.#options.configureLink(`# Connection ${this.#connections}\n${file}`);
      return null;
    }
    return 'The mobile network has given no IPv4 address. Check network.secondUplink.modem.apn.';
  }

  async #ask<Answer>(...words: readonly string[]): Promise<Answer> {
    const text = await this.#options.run('mmcli', ['-J', ...words]);
    try {
      return JSON.parse(text);
    } catch {
      // The parser's message would quote the text, which can have the password.
      throw new Error('the answer of mmcli is not JSON');
    }
  }

  #attempts(): readonly PinAttempt[] {
    return pinAttemptsRecord.decode(readTextIfPresent(this.#options.attemptsFile));
  }

  #saveAttempts(attempts: readonly PinAttempt[]): void {
    writeFileDurably(this.#options.attemptsFile, pinAttemptsRecord.encode(attempts));
  }
}
