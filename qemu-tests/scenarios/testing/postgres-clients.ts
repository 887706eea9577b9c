/** Debian's psql outside of the machines. It inserts rows, and remembers those that were committed. */
import { execFile, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';

const [loader = '', ...psql] = (await debianPrograms('postgresql-client-17'))(
  'usr/lib/postgresql/17/bin/psql',
);
const silenceMilliseconds = 45_000;
const reconnectMilliseconds = 5_000;
const env = { PGCONNECT_TIMEOUT: '20', PGSSLMODE: 'disable', PGGSSENCMODE: 'disable' };

const wordsFor = (port: number): string[] => [...psql, '-XqAt', `postgres://postgres@127.0.0.1:${port}`];

export async function query(port: number, sql: string): Promise<string> {
  const options = { env, timeout: 2 * silenceMilliseconds };
  return (await promisify(execFile)(loader, [...wordsFor(port), '-c', sql], options)).stdout.trim();
}

export const createTable = 'CREATE TABLE IF NOT EXISTS sales (id uuid PRIMARY KEY)';

export class PostgresClients {
  /** The keys are random. With a sequence, a new row could take the place of a lost one. */
  readonly committed: string[] = [];
  readonly #stopping = new AbortController();
  readonly #done: Promise<unknown>;

  /** @param ports one for each machine, so that clients write on both sides of a partition */
  constructor(ports: readonly number[]) {
    this.#done = Promise.all(ports.map((port) => this.#insertThrough(port)));
  }

  /** Returns the committed rows that the database at this port lacks. */
  async missingAt(port: number): Promise<readonly string[]> {
    const expected = [...this.committed];
    const found = new Set((await query(port, 'SELECT id FROM sales')).split('\n'));
    return expected.filter((id) => !found.has(id));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#done;
  }

  async #insertThrough(port: number): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      const child = spawn(loader, wordsFor(port), { env, signal, stdio: ['pipe', 'pipe', 'ignore'] });
      child.on('error', () => {});
      child.stdin
        .on('error', () => {})
        .end('INSERT INTO sales VALUES (gen_random_uuid()) RETURNING id \\watch 2\n');
      const silence = setTimeout(() => child.kill(), silenceMilliseconds);
      for await (const line of createInterface(child.stdout)) {
        if (/^[\da-f-]{36}$/.test(line)) this.committed.push(line);
        silence.refresh();
      }
      clearTimeout(silence);
      await pause(reconnectMilliseconds, null, { signal }).catch(() => {});
    }
  }
}
