/** One machine of the lab: a user-mode Linux kernel, whose processes run in the switch's private host. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import {
  addresses,
  agentSettings,
  type ClusterPlan,
  nodeName,
  pathsOf,
} from '../../../image/local/up/cluster-plan.ts';
import { type PrivateHost, runScript } from '../../../runtime/base/private-host/private-host.ts';
import { loseCache } from './disk-cache.ts';
import { networks } from './lab-switch.ts';

export interface MachineOptions {
  /** Runs only the helper, and has a second, empty disk. It boots in a moment. */
  readonly isBare?: boolean;
  /** The third machine is a witness. It has 256 MiB, and runs only the agent. */
  readonly hasWitness?: boolean;
  /** The longest flush. Default: 4. With 0, the disks have no cache, and lose nothing. */
  readonly flushMilliseconds?: number;
}

export class LabMachine {
  readonly name: string;
  readonly address: string;
  /** The unflushed writes that all power cuts have cost. */
  lostWrites = 0;
  readonly #index: number;
  readonly #host: PrivateHost;
  readonly #options: MachineOptions;
  #disk = '';
  #ended: Promise<unknown> | null = null;
  #hasPower = false;

  constructor(host: PrivateHost, index: number, options: MachineOptions) {
    this.#options = options;
    this.name = nodeName(index);
    this.address = addresses.ofNode(index);
    this.#index = index;
    this.#host = host;
  }

  get hasCrashed(): boolean {
    return this.#hasPower && !this.isOn;
  }

  get isOn(): boolean {
    return this.#ended !== null;
  }

  /** Makes a data disk that has only the agent's configuration. */
  async format(plan: ClusterPlan): Promise<void> {
    const files = path.join(pathsOf(plan.directory).disks, this.name);
    mkdirSync(files);
    this.#disk = `${files}.img`;
    writeFileSync(path.join(files, 'trivet.json'), JSON.stringify(agentSettings(plan, this.#index)), {
      mode: 0o600,
    });
    const features = '-t ext4 -O project,quota -E assume_storage_prezeroed=1';
    await runScript(
      this.#host,
      `/usr/sbin/mke2fs -q ${features} -d /var/${this.name} /var/${this.name}.img 8G && truncate -s 4G /var/${this.name}.raw`,
    );
  }

  /** Does not wait for the boot. */
  powerOn(): void {
    if (this.isOn) return;
    this.#hasPower = true;
    const { name, address } = this;
    const isWitness = this.#options.hasWitness && this.#index === 2;
    const words = [
      isWitness ? 'mem=256M programs=agent' : 'mem=1G',
      'root=/dev/root rootfstype=hostfs rw init=/usr/lib/lab/init',
      'con=null con0=null,fd:1 ssl=null printk.time=1 uml_dir=/tmp',
      // This kernel damages its memory when a process with an io_uring forks, as Node does.
      'sysctl.kernel.io_uring_disabled=2',
      `ubd0=/var/${name}.img name=${name} address=${address} gateway=${addresses.switch}`,
      this.#options.isBare ? `programs=helper ubd1=/var/${name}.raw` : '',
      ...networks.map(
        (network, link) =>
          `vec${link}:transport=tap,ifname=${network}-${name},gro=1,mac=02:00:00:01:0${link}:0${this.#index}`,
      ),
    ];
    const { flushMilliseconds = 4 } = this.#options;
    const cache =
      flushMilliseconds === 0
        ? ''
        : `export LD_PRELOAD=/usr/lib/lab/disk-cache.so MAX_FLUSH_MILLISECONDS=${flushMilliseconds};`;
    // All processes of the kernel inherit the pipe. So `cat` ends only when none can write to the disk.
    const kernel = `echo $$ >/tmp/${name}.pid; ${cache} exec /usr/bin/linux.uml ${words.join(' ')} 9>>/var/${name}.img.undo`;
    const script = `setsid sh -c '${kernel}' 2>&1 | cat >>/var/outside/logs/${name}-kernel.log`;
    const child = this.#host.spawn('/bin/sh', ['-c', script], 'ignore', { TMPDIR: '/tmp', HOME: '/tmp' });
    this.#ended = once(child, 'exit').then(() => {
      this.#ended = null;
    });
  }

  /**
   * Loses the machine's memory, and all writes that its disk has not flushed. `others` fail at the same
   * instant.
   */
  async cutPower(...others: readonly LabMachine[]): Promise<void> {
    const all = [this, ...others];
    for (const machine of all) machine.#hasPower = false;
    const running = all.filter(({ isOn }) => isOn);
    if (running.length === 0) return;
    const files = running.map(({ name }) => `/tmp/${name}.pid`).join(' ');
    const read = `for file in ${files}; do until [ -s $file ]; do sleep 0.01; done; done`;
    const killing = runScript(this.#host, `${read}; kill -KILL $(sed s/^/-/ ${files}); rm ${files}`);
    await Promise.all([...running.map((machine) => machine.#ended), killing]);
    for (const machine of running) machine.lostWrites += loseCache(machine.#disk);
  }

  /** Cuts the power when the machine has finished its shutdown. */
  async untilShutDown(): Promise<void> {
    const mark = `/var/outside/${this.name}.off`;
    await runScript(this.#host, `timeout 300 sh -c 'until [ -e ${mark} ]; do sleep 0.2; done' && rm ${mark}`);
    await this.cutPower();
  }

  /** Stops the kernel until `resume` is called. Its programs then stand at their next system call. */
  hang(): Promise<void> {
    return this.#withProcess('kill -STOP $pid');
  }

  resume(): Promise<void> {
    return this.#withProcess('kill -CONT $pid');
  }

  /** Runs a script as root, and returns its output. Rejects if it fails. Works during partitions too. */
  async run(script: string, limitSeconds = 60): Promise<string> {
    const line = Buffer.from(script).toString('base64');
    const answer = await runScript(
      this.#host,
      `echo ${line} | timeout ${limitSeconds} nc ${this.address} 23 2>&1 || true`,
    );
    if (!answer.endsWith('exit 0')) throw new Error(`${this.name}: ${script}\n${answer || 'no answer'}`);
    return answer.slice(0, -'exit 0'.length).trim();
  }

  async #withProcess(script: string): Promise<void> {
    const read = `until read -r pid </tmp/${this.name}.pid; do sleep 0.01; done`;
    await runScript(this.#host, `${read}; ${script}`);
  }
}
