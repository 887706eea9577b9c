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
} from '../../../image/up/cluster-plan.ts';
import { type PrivateHost, runScript } from '../../../runtime/base/private-host/private-host.ts';
import { networks } from './lab-switch.ts';

export class LabMachine {
  readonly name: string;
  readonly address: string;
  readonly #index: number;
  readonly #host: PrivateHost;
  #ended: Promise<unknown> | null = null;
  #hasPower = false;

  constructor(host: PrivateHost, index: number) {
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
    writeFileSync(path.join(files, 'trivet.json'), JSON.stringify(agentSettings(plan, this.#index)), {
      mode: 0o600,
    });
    const features = '-t ext4 -O project,quota -E assume_storage_prezeroed=1';
    await runScript(
      this.#host,
      `/usr/sbin/mke2fs -q ${features} -d /var/${this.name} /var/${this.name}.img 8G`,
    );
  }

  /** Does not wait for the boot. */
  powerOn(): void {
    if (this.isOn) return;
    this.#hasPower = true;
    const { name, address } = this;
    const words = [
      'mem=1G root=/dev/root rootfstype=hostfs rw init=/usr/lib/lab/init',
      'con=null con0=null,fd:1 ssl=null printk.time=1 uml_dir=/tmp',
      `ubd0=/var/${name}.img name=${name} address=${address} gateway=${addresses.switch}`,
      ...networks.map(
        (network, link) =>
          `vec${link}:transport=tap,ifname=${network}-${name},gro=1,mac=02:00:00:01:0${link}:0${this.#index}`,
      ),
    ];
    // All processes of the kernel inherit the pipe. So `cat` ends only when none can write to the disk.
    const kernel = `echo $$ >/tmp/${name}.pid; exec /usr/bin/linux.uml ${words.join(' ')}`;
    const script = `setsid sh -c '${kernel}' 2>&1 | cat >>/var/outside/logs/${name}-kernel.log`;
    const child = this.#host.spawn('/bin/sh', ['-c', script], 'ignore', { TMPDIR: '/tmp', HOME: '/tmp' });
    this.#ended = once(child, 'exit').then(() => {
      this.#ended = null;
    });
  }

  /** Loses the machine's memory, with all data that its kernel has not handed to the disk. */
  async cutPower(): Promise<void> {
    this.#hasPower = false;
    if (!this.isOn) return;
    await Promise.all([this.#ended, this.#withProcess(`kill -KILL -$pid; rm /tmp/${this.name}.pid`)]);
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
