/** Implements `trivet config uplink`: observes both uplinks in rounds, decides, and sets the routing. */
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { readBootId } from '../../base/boot-id.ts';
import { readTextIfPresent, writeFileDurably } from '../../base/files/durable.ts';
import { uplinkNetworkName } from '../../config/machine/uplink-files.ts';
import type { SecondUplink } from '../../config/machine/uplink-schema.ts';
import { applyRouting, configure, forgetPodConnections, isSecondInUse } from './apply-routing.ts';
import { initialState, isProbeDue, nextState, roundMilliseconds } from './choose-uplink.ts';
import { Modem } from './modem.ts';
import { observeUplinks, probe, type Uplinks } from './observe-uplinks.ts';
import { runProgram } from './run-program.ts';
import type { Routing } from './uplink-rules.ts';
import { readUplinkSettings, statusFile, type UplinkStatus } from './uplink-status.ts';

const modemMilliseconds = 20_000;

/** Never returns if the machine has a second uplink. */
export async function runUplink(milliseconds = roundMilliseconds): Promise<void> {
  const settings = readUplinkSettings();
  if (settings === null) return;
  const watch = new UplinkWatch(settings, await isSecondInUse(), Math.max(300, milliseconds * 0.8));
  // Connecting can take minutes, which must not delay the rounds.
  void watch.keepModem();
  for (; ; await pause(milliseconds)) report(await watch.round());
}

class UplinkWatch {
  readonly #settings: SecondUplink;
  readonly #probeMilliseconds: number;
  #modem: Modem | null = null;
  #state = initialState;
  #routing: Routing | null = null;

  constructor(settings: SecondUplink, usesSecond: boolean, probeMilliseconds: number) {
    this.#settings = settings;
    this.#probeMilliseconds = probeMilliseconds;
    this.#state = { ...initialState, usesSecond };
  }

  async keepModem(): Promise<void> {
    const { link, modem: settings } = this.#settings;
    if (link !== 'modem' || settings === undefined) return;
    this.#modem = new Modem({
      settings,
      run: runProgram,
      bootId: readBootId(),
      attemptsFile: '/var/lib/trivet-uplink/pin-attempts.json',
      configureLink: (text) => configure('systemd-networkd', `/run/systemd/${uplinkNetworkName}`, text),
    });
    await runProgram('systemctl', ['start', '--no-block', 'trivet-modem.service']);
    for (; ; await pause(modemMilliseconds)) await this.#modem.round(this.#state.secondWorks);
  }

  async round(): Promise<UplinkStatus> {
    const { first, second, formerSeconds } = await observeUplinks();
    for (const name of formerSeconds) await runProgram('ip', ['link', 'set', name, 'group', '0']);
    const isNew = second?.address !== this.#routing?.address;
    await this.#route(second);
    const firstWorks = await this.#probe(first);
    const isDue = isNew || isProbeDue(this.#state, firstWorks);
    this.#state = nextState(this.#state, firstWorks, isDue ? await this.#probe(second?.address) : null);
    await this.#route(second);
    const { usesSecond, secondWorks } = this.#state;
    return {
      inUse: usesSecond && second !== null ? second.name : null,
      fault: secondWorks ? null : (this.#modem?.fault ?? this.#explain(second)),
    };
  }

  async #probe(source: string | null | undefined): Promise<boolean> {
    return source ? probe(this.#settings.probes, source, this.#probeMilliseconds) : false;
  }

  async #route(second: Uplinks['second']): Promise<void> {
    const before = this.#routing;
    const routing = {
      address: second?.address ?? null,
      nameServers: [...(this.#modem?.nameServers ?? []), ...(second?.nameServers ?? [])].slice(0, 2),
      probes: this.#settings.probes,
      usesSecond: this.#state.usesSecond && second !== null,
    };
    if (isDeepStrictEqual(routing, before)) return;
    await applyRouting(routing);
    this.#routing = routing;
    if (before !== null && before.usesSecond !== routing.usesSecond) await forgetPodConnections();
  }

  #explain(second: Uplinks['second']): string {
    return second === null
      ? `The link "${this.#settings.link}" is missing or has no address. Check that it is plugged in and offers DHCP.`
      : `No server of network.secondUplink.probes answers through ${second.name}. Check the reception, the contract and these servers.`;
  }
}

function report(status: UplinkStatus): void {
  const text = JSON.stringify(status);
  if (text === readTextIfPresent(statusFile)) return;
  writeFileDurably(statusFile, text);
  const used = status.inUse === null ? 'the first uplink' : `the second uplink (${status.inUse})`;
  process.stdout.write(`The machine uses ${used}. ${status.fault ?? 'The second uplink works.'}\n`);
}
