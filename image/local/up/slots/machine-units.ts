/**
 * Takes the place of a machine's units for updates and power, and of its watchdog, during one boot. The
 * programs that it starts are those of a machine: `trivet update confirm`, `receive` and `slots`.
 */
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { localVariables } from '../../../../runtime/base/local-node.ts';
import { type PrivateHost, runScript } from '../../../../runtime/base/private-host/private-host.ts';
import { extraTrialSeconds } from '../../../../runtime/machine/updates/judge-trial.ts';
import { agentDirectory } from '../cluster-plan.ts';
import { inside, type PowerAction, watchPowerRequests } from '../power-requests.ts';
import { type Boot, type SlotDisk, slotsFolder } from './slot-disk.ts';

export const slotEnvironment = { [localVariables.slots]: `/var/${slotsFolder}` };
/** The trial may take this much longer than its own limits, before the node counts as hanging. */
const watchdogSeconds = 60;

/** Call this before any program starts. All nodes would otherwise have the boot ID of this computer. */
export async function setBootId(host: PrivateHost, { id }: Boot): Promise<void> {
  await runScript(
    host,
    `echo ${id} >/run/boot-id && mount --bind /run/boot-id /proc/sys/kernel/random/boot_id`,
  );
}

export class MachineUnits implements Disposable {
  readonly #host: PrivateHost;
  readonly #disk: SlotDisk;
  readonly #onPower: (action: PowerAction) => void;
  readonly #running = new DisposableStack();

  /** @param onPower is called at most once, and not after the disposal */
  constructor(host: PrivateHost, disk: SlotDisk, boot: Boot, onPower: (action: PowerAction) => void) {
    this.#host = host;
    this.#disk = disk;
    this.#onPower = onPower;
    const trial = boot.isTrial ? this.#confirm(boot) : Promise.resolve();
    this.#serve('update.sock', 'receive', trial).maxConnections = 1;
    this.#serve('slots.sock', 'slots', trial).maxConnections = 2;
    this.#running.use(watchPowerRequests(host, (action) => this.#request(action)));
  }

  [Symbol.dispose](): void {
    this.#running.dispose();
  }

  async #confirm({ healthSeconds }: Boot): Promise<void> {
    const limitSeconds = healthSeconds + extraTrialSeconds + watchdogSeconds;
    using _watchdog = setTimeout(() => this.#request('watchdog'), limitSeconds * 1000);
    if (!(await this.#run('confirm', 'ignore'))) this.#request('reboot');
  }

  /** Like a socket unit with `Accept=yes`, whose service starts after the trial. */
  #serve(socket: string, operation: string, trial: Promise<void>): Server {
    const server = createServer({ pauseOnConnect: true }, (connection) => {
      connection.on('error', () => {});
      void trial.then(() => this.#run(operation, connection)).finally(() => connection.destroy());
    });
    server.on('error', ({ message }) => this.#disk.say(`${socket} has failed: ${message}`));
    this.#running.defer(() => server.close());
    return server.listen(inside(this.#host, `/run/trivet/${socket}`));
  }

  /** Resolves with whether the program has succeeded. */
  async #run(operation: string, input: Socket | 'ignore'): Promise<boolean> {
    if (this.#running.disposed) return false;
    const log = openSync(this.#disk.logFile, 'a');
    const words = ['--expose-gc', `/${agentDirectory}/trivet.cjs`, 'update', operation];
    const child = this.#host.spawn('/usr/bin/node', words, [input, log, log], slotEnvironment);
    closeSync(log);
    return await once(child, 'exit').then(
      ([code]) => code === 0,
      () => false,
    );
  }

  #request(action: PowerAction): void {
    if (this.#running.disposed) return;
    this.#running.dispose();
    this.#disk.say(`The node goes down: ${action}.`);
    this.#onPower(action);
  }
}
