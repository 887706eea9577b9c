/**
 * The machines of a batch, with their steps. Each step is on the disk before the machine gets its answer, so
 * that a restarted command installs no finished machine again, and hands out no bundle again.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import {
  makeDirectoryDurably,
  readTextIfPresent,
  writeFileDurably,
} from '../../../../runtime/base/files/durable.ts';
import { orNull } from '../../../../runtime/base/or-null.ts';
import type { FactoryAnswer, FactoryReport } from '../../../../runtime/machine/installer/factory-protocol.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { BatchMachine } from '../list-machines.ts';
import {
  type BootRequest,
  type Change,
  type Progress,
  planBoot,
  planReport,
  progressSchema,
} from './plan-line.ts';

export interface LineOptions {
  /** The batch's directory. */
  readonly directory: string;
  readonly machines: readonly BatchMachine[];
  readonly image: { readonly version: string; readonly startsFromBios: boolean };
  readonly withoutDevices: readonly string[];
  readonly onChange: () => void;
}

export interface LineRow extends Omit<BatchMachine, 'files'> {
  /** Undefined until the machine has been seen. */
  readonly progress: Progress | undefined;
}

const maxStrangers = 100;

export class Line {
  /** The serial numbers of machines that have asked, but are not in the batch. */
  readonly strangers = new Set<string>();
  readonly #options: LineOptions;
  readonly #bySerial: ReadonlyMap<string, BatchMachine>;
  readonly #progress = new Map<BatchMachine, Progress>();
  readonly #byToken = new Map<string, BatchMachine>();

  /** @throws BuildError */
  constructor(options: LineOptions) {
    this.#options = options;
    this.#bySerial = new Map(options.machines.map((machine) => [machine.serial, machine]));
    makeDirectoryDurably(path.join(options.directory, 'installation'));
    for (const machine of options.machines) {
      const text = readTextIfPresent(this.#fileOf(machine));
      if (text === null) continue;
      const progress = orNull(() => progressSchema.parse(JSON.parse(text)));
      if (progress === null)
        throw new BuildError(
          'factory',
          `${this.#fileOf(machine)} is damaged. Restore it, or delete it to offer the machine ${machine.serial} its bundle again.`,
        );
      this.#remember(machine, progress);
    }
  }

  rows(): readonly LineRow[] {
    return this.#options.machines.map((machine) => ({ ...machine, progress: this.#progress.get(machine) }));
  }

  /** Returns the machine's token if it is to get the installer. */
  boot(serial: string | null, request: BootRequest): string | null {
    const machine = this.#bySerial.get(serial ?? '');
    if (machine === undefined) {
      if (this.strangers.size < maxStrangers) this.strangers.add(serial ?? `none (${request.card})`);
      this.#options.onChange();
      return null;
    }
    // After a repair, a person deletes the file, also while the command runs.
    if (!existsSync(this.#fileOf(machine))) {
      this.#byToken.delete(this.#progress.get(machine)?.token ?? '');
      this.#progress.delete(machine);
    }
    const known = this.#progress.get(machine);
    const { version, startsFromBios } = this.#options.image;
    const { installs, change } = planBoot(known, request, startsFromBios);
    const token = known?.token ?? randomBytes(16).toString('hex');
    const first = { step: 'loading', detail: '', card: request.card, otherCards: [], changedAt: '' } as const;
    const before = known ?? { ...first, otherCards: [], token, version };
    if (change !== null) this.#change(machine, installs ? { ...before, version } : before, change);
    return installs ? token : null;
  }

  isLoading(token: string): boolean {
    const machine = this.#byToken.get(token);
    return machine !== undefined && this.#progress.get(machine)?.step === 'loading';
  }

  /** Returns null for an unknown token. */
  report(token: string, report: FactoryReport): FactoryAnswer | null {
    const machine = this.#byToken.get(token);
    const known = machine && this.#progress.get(machine);
    if (machine === undefined || known === undefined) return null;
    const change = planReport(known, report, { ...this.#options, serial: machine.serial });
    if (change === null) return { failure: 'this serial number has its bundle already' };
    // A machine that starts from its disk may have an earlier image.
    const version = report.kind === 'tested' ? report.version : known.version;
    this.#change(machine, { ...known, version }, change);
    if (report.kind !== 'tested') return {};
    return change.step === 'configuring' ? { files: machine.files } : { failure: change.detail ?? '' };
  }

  #change(machine: BatchMachine, before: Progress, change: Change): void {
    const progress = { ...before, ...change, changedAt: new Date().toISOString() };
    writeFileDurably(this.#fileOf(machine), JSON.stringify(progress));
    this.#remember(machine, progress);
    this.#options.onChange();
  }

  #remember(machine: BatchMachine, progress: Progress): void {
    this.#progress.set(machine, progress);
    this.#byToken.set(progress.token, machine);
  }

  #fileOf({ id }: BatchMachine): string {
    return path.join(this.#options.directory, 'installation', `${id}.json`);
  }
}
