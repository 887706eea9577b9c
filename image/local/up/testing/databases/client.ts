/** Inserts rows into one database of `databases.yaml`, and remembers those that it has acknowledged. */
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../../../../runtime/testing/until.ts';

const engines = {
  postgres: {
    setUp: 'CREATE EXTENSION IF NOT EXISTS amcheck',
    check: "SELECT msg FROM verify_heapam('sales'); SELECT 'ok' FROM bt_index_check('sales_pkey', true)",
  },
  sqlite: { setUp: 'PRAGMA journal_mode = WAL', check: 'PRAGMA integrity_check' },
};

export class DatabaseClient {
  readonly name: keyof typeof engines;
  /** The keys are random. With a sequence, a new row could take the place of a lost one. */
  acknowledged: string[] = [];
  readonly #port: number;

  constructor(name: keyof typeof engines, port: number) {
    this.name = name;
    this.#port = port;
  }

  async setUp(): Promise<void> {
    await this.ask(`${engines[this.name].setUp}; CREATE TABLE IF NOT EXISTS sales (id text PRIMARY KEY)`);
  }

  async keepWriting(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await pause(300)) {
      const id = randomUUID();
      if ((await this.#send(`INSERT INTO sales (id) VALUES ('${id}')`)).at(-1) === 'DONE')
        this.acknowledged.push(id);
    }
  }

  /** Waits for new rows. Returns the rows that are lost, and the result of the database's own check. */
  async inspect(): Promise<{ readonly missing: readonly string[]; readonly check: readonly string[] }> {
    const count = this.acknowledged.length;
    await until(`${this.name} takes rows`, () => this.acknowledged.length > count + 2, 180);
    const expected = [...this.acknowledged];
    const found = new Set(await this.ask('SELECT id FROM sales'));
    return {
      missing: expected.filter((id) => !found.has(id)),
      check: await this.ask(engines[this.name].check),
    };
  }

  /** Returns the lines of the answer. Repeats the statement while the database refuses it. */
  async ask(sql: string): Promise<readonly string[]> {
    for (const end = performance.now() + 180_000; ; await pause(500)) {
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
