/** Inserts rows into one database of `databases.yaml`, and remembers those that it has acknowledged. */
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../../../../runtime/testing/until.ts';

const engines = {
  postgres: {
    setUp: 'CREATE EXTENSION IF NOT EXISTS amcheck',
    check: "SELECT msg FROM verify_heapam('sales'); SELECT 'ok' FROM bt_index_check('sales_pkey', true)",
    tables: 'SELECT count(*) FROM pg_tables WHERE tablename',
  },
  sqlite: {
    setUp: 'PRAGMA journal_mode = WAL',
    check: 'PRAGMA integrity_check',
    tables: 'SELECT count(*) FROM sqlite_schema WHERE name',
  },
};

export class DatabaseClient {
  readonly name: keyof typeof engines;
  /** The keys are random. With a sequence, a new row could take the place of a lost one. */
  acknowledged: string[] = [];
  /** The time limit for the database to answer again. */
  limitSeconds = 180;
  readonly #port: number;
  /** When each row was acknowledged, in milliseconds since 1970. */
  readonly #times = new Map<string, number>();

  constructor(name: keyof typeof engines, port: number) {
    this.name = name;
    this.#port = port;
  }

  async setUp(): Promise<void> {
    await this.ask(`${engines[this.name].setUp}; CREATE TABLE IF NOT EXISTS sales (id text PRIMARY KEY)`);
  }

  async keepWriting(signal: AbortSignal, pauseMilliseconds = 300): Promise<void> {
    for (; !signal.aborted; await pause(pauseMilliseconds)) {
      const id = randomUUID();
      if ((await this.#send(`INSERT INTO sales (id) VALUES ('${id}')`)).at(-1) !== 'DONE') continue;
      this.acknowledged.push(id);
      this.#times.set(id, Date.now());
    }
  }

  /** Gives up the rows since a time to which the operator has returned. Returns their number. */
  returnTo(time: string): number {
    const { length } = this.acknowledged;
    if (Number.isNaN(Date.parse(time))) throw new Error(`"${time}" is no time`);
    this.acknowledged = this.acknowledged.filter((id) => this.#times.get(id)! < Date.parse(time));
    return length - this.acknowledged.length;
  }

  async hasTable(name: string): Promise<boolean> {
    return (await this.ask(`${engines[this.name].tables} = '${name}'`))[0] === '1';
  }

  /** Waits for new rows. Returns the rows that are lost, and the result of the database's own check. */
  async inspect(): Promise<{ readonly missing: readonly string[]; readonly check: readonly string[] }> {
    const count = this.acknowledged.length;
    await until(`${this.name} takes rows`, () => this.acknowledged.length > count + 2, this.limitSeconds);
    const expected = [...this.acknowledged];
    const found = new Set(await this.ask('SELECT id FROM sales'));
    return {
      missing: expected.filter((id) => !found.has(id)),
      check: await this.ask(engines[this.name].check),
    };
  }

  /** Returns the lines of the answer. Repeats the statement while the database refuses it. */
  async ask(sql: string): Promise<readonly string[]> {
    for (const end = performance.now() + this.limitSeconds * 1_000; ; await pause(500)) {
      const lines = await this.#send(sql);
      if (lines.at(-1) === 'DONE') return lines.slice(0, -1);
      if (performance.now() > end) throw new Error(`${this.name}: ${sql}: ${lines.join(' ')}`);
    }
  }

  async #send(body: string): Promise<readonly string[]> {
    const url = `http://127.0.0.1:${this.#port}/cgi-bin/sql?${this.name}`;
    const text = await fetch(url, { method: 'POST', body, signal: AbortSignal.timeout(15_000) })
      .then((answer) => answer.text())
      .catch(String);
    return text.trim().split('\n');
  }
}
