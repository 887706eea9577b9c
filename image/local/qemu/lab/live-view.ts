/**
 * Shows how the cluster forms. On a terminal, a few lines are redrawn in place. Elsewhere, every change gets
 * a new line. Rendering is pure, and only `LiveView` writes.
 */
import { oneLine, writeUnfiltered } from '../../../../runtime/base/terminal-output.ts';
import { serverAddresses } from '../../../../runtime/peers/node-addresses.ts';
import type { MachineView } from './cluster-watch.ts';

/** Returns one line for each machine, and one for the cluster. */
export function renderView(machines: readonly MachineView[]): string[] {
  const lines = machines.map((machine) => `${machine.name}  ${describeMachine(machine)}`);
  return [...lines, renderCluster(machines)];
}

function describeMachine({ isRunning, status, hasAnswered, forward }: MachineView): string {
  if (!isRunning) return 'off';
  if (status === null) return hasAnswered ? 'no answer: busy or restarting' : 'booting';
  const self = status.nodes.find((node) => node.id === status.self.id);
  if (!self) return `${status.self.name}  waiting: ${status.reason ?? 'no member yet'}`;
  const leads = status.leader === self.id ? ', leader' : '';
  const address = forward ? `127.0.0.1:${forward.peerPort}` : (serverAddresses(self)[0] ?? self.address);
  return `${self.name}  ${self.role}${leads}  ${address}`;
}

function renderCluster(machines: readonly MachineView[]): string {
  const status = machines.find((machine) => machine.status?.clusterId)?.status;
  if (!status) {
    const isUnknown =
      machines.every((one) => !one.status) || machines.some((one) => one.hasAnswered && !one.status);
    return isUnknown ? 'cluster: no answer' : 'cluster: none yet';
  }
  if (!status.highAvailability) return `high-availability: no  ${status.reason ?? ''}`.trimEnd();
  return `high-availability: yes  (survives the loss of ${status.survives})`;
}

export interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(chunk: string | Uint8Array): unknown;
}

export class LiveView {
  readonly #output: Output;
  readonly #startedAt = performance.now();
  #shown: readonly string[] = [];

  constructor(output: Output) {
    this.#output = output;
  }

  /** Shows the current state. Without a terminal, only lines that have changed are written. */
  show(machines: readonly MachineView[]): void {
    this.showLines(renderView(machines));
  }

  /** The number of lines must not fall from one call to the next. */
  showLines(lines: readonly string[]): void {
    const before = new Set(this.#shown);
    const changed = lines.filter((line) => !before.has(line));
    if (this.#output.isTTY) this.#redraw(lines);
    else for (const line of changed) this.#output.write(`${this.#time()}  ${oneLine(line)}\n`);
    this.#shown = lines;
  }

  /** Writes a message below the lines that were shown last. Redrawing does not overwrite the message. */
  say(text: string): void {
    this.#output.write(`${text}\n`);
    if (this.#output.isTTY) this.#shown = [];
  }

  #redraw(lines: readonly string[]): void {
    const width = (this.#output.columns ?? 80) - 1;
    const up = this.#shown.length > 0 ? `\x1b[${this.#shown.length}A` : '';
    const body = lines.map(oneLine).map((line, index) => {
      const isLast = index === lines.length - 1;
      return `${(isLast ? `${this.#time()}  ${line}` : `         ${line}`).slice(0, width)}\x1b[K\n`;
    });
    writeUnfiltered(this.#output, up + body.join(''));
  }

  #time(): string {
    return `${((performance.now() - this.#startedAt) / 1000).toFixed(1).padStart(6)} s`;
  }
}
