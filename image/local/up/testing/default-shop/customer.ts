/** Buys from one program of `programs.ts` all the time, and remembers the prices that it has confirmed. */
import { randomInt, randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../../../../runtime/testing/until.ts';

export class Customer {
  readonly name: string;
  readonly prices = new Map<string, number>();
  readonly #ports: readonly number[];
  #sent = 0;

  /** @param ports are used in turn */
  constructor(name: string, ports: readonly number[]) {
    this.name = name;
    this.#ports = ports;
  }

  async keepBuying(signal: AbortSignal, pauseMilliseconds: number): Promise<void> {
    for (; !signal.aborted; await pause(pauseMilliseconds)) {
      const [id, price] = [randomUUID(), randomInt(1, 1_000)];
      if (await this.#send(`?${id}.${price}`)) this.prices.set(id, price);
    }
  }

  /** Waits for new rows. Returns the program's version, and the rows that it lacks or misreads. */
  async inspect(
    limitSeconds = 400,
  ): Promise<{ readonly version: number; readonly wrong: readonly string[] }> {
    const { size } = this.prices;
    await until(`${this.name} takes rows`, () => this.prices.size > size + 1, limitSeconds);
    const expected = [...this.prices];
    const [version, ...rows] = await until(`${this.name} lists its rows`, () => this.#send(''), limitSeconds);
    const found = new Map(rows.map((row) => row.split('|') as [string, string]));
    const wrong = expected.filter(([id, price]) => Number(found.get(id)) !== price);
    return {
      version: Number(version),
      wrong: wrong.map(([id, price]) => `${id}: ${found.get(id)}, not ${price}`),
    };
  }

  async #send(query: string): Promise<readonly string[] | null> {
    const url = `http://127.0.0.1:${this.#ports[++this.#sent % this.#ports.length]}/cgi-bin/sales${query}`;
    const text = await fetch(url, { signal: AbortSignal.timeout(20_000) })
      .then((answer) => answer.text())
      .catch(String);
    const lines = text.trim().split('\n');
    return lines.at(-1) === 'DONE' ? lines.slice(0, -1) : null;
  }
}
