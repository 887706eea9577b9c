/** Runs `name-cards` with the image's busybox, on a directory that stands for a machine. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { checkout } from '../../../base/checkout.ts';

export interface Card {
  /** Stands for the MAC address. */
  readonly id: string;
  readonly driver: string;
  /** A PCI bus, or a USB port such as `1-2`. */
  readonly place: number | string;
  readonly hasCable?: boolean;
}

export class CardMachine {
  readonly root: string;
  readonly command: readonly [string, ...string[]];
  #index = 1;

  /** @param realIp a program that also gets the commands for `ip` */
  constructor(root: string, realIp = 'true') {
    this.root = root;
    const script = path.join(import.meta.dirname, '../files/usr/lib/trivet/cards/name-cards');
    this.command = [
      path.join(checkout, 'out/reference-tools/containers/usr/bin/busybox'),
      'sh',
      script,
      root,
    ];
    this.write('usr/lib/trivet/cards/first-drivers', 'igc r8169 r8152 cdc_ether');
    this.write(
      'usr/bin/ip',
      `#!/bin/sh -e\n${realIp} "$@"\ncd '${root}/sys/class/net'\n[ $4 != name ] || mv -T $3 $5`,
    );
  }

  write(name: string, text: string): void {
    const file = path.join(this.root, name);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, `${text}\n`, { mode: 0o755 });
  }

  /** @param cards in the order in which the kernel finds them */
  powerOn(cards: readonly Card[], isNew = true): this {
    for (const name of ['sys', 'run/trivet-cards'])
      rmSync(path.join(this.root, name), { recursive: true, force: true });
    mkdirSync(`${this.root}/sys/class/net`, { recursive: true });
    if (isNew) this.write('run/trivet-new-data', '');
    for (const card of cards) this.plug(card);
    return this;
  }

  plug({ id, driver, place, hasCable = false }: Card): this {
    const used = readdirSync(`${this.root}/sys/class/net`);
    const link = `sys/class/net/eth${[0, 1, 2, 3, 4].find((number) => !used.includes(`eth${number}`))}`;
    const below =
      typeof place === 'number' ? `0000:0${place}:00.0` : `0000:00:14.0/usb1/${place}/${place}:1.0`;
    const device = `${this.root}/sys/devices/pci0000:00/${below}`;
    const facts = { address: id, ifindex: ++this.#index, flags: '0x1002', carrier: Number(hasCable) };
    for (const [name, value] of Object.entries(facts)) this.write(`${link}/${name}`, String(value));
    mkdirSync(`${device}/driver`, { recursive: true });
    symlinkSync(`../module/${driver}`, `${device}/driver/module`);
    symlinkSync(device, `${this.root}/${link}/device`);
    return this;
  }

  /** Runs the script without waiting times, and returns `names()`. */
  run(): string {
    execFileSync(this.command[0], this.command.slice(1), { env: { TRIVET_CARDS_SECONDS: '0' } });
    return this.names();
  }

  names(): string {
    const net = `${this.root}/sys/class/net`;
    return readdirSync(net)
      .map((name) => `${name}=${readFileSync(`${net}/${name}/address`, 'utf8').trim()}`)
      .join(' ');
  }
}
