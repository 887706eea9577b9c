/** A visitor of the shop, who reads the page and adds numbered records to the ledger. */
import { setTimeout as pause } from 'node:timers/promises';
import { type PageSource, requestPage } from '../../../runtime/testing/page-load.ts';

/** Emulated machines answer late, and move an address more slowly than real ones. */
const limitMilliseconds = 30_000;

export function note(text: string): void {
  process.stdout.write(`# ${new Date().toISOString().slice(11, 19)} ${text}\n`);
}

export class ShopVisitor {
  readonly pages = { requests: 0, failures: 0, slowestMilliseconds: 0 };
  readonly acknowledged: string[] = [];
  readonly #source: Omit<PageSource, 'name'>;
  #records = 0;
  #hasFailed = false;
  #isStopped = false;
  #loops: readonly Promise<void>[] = [];

  constructor(source: Omit<PageSource, 'name'>) {
    this.#source = source;
  }

  start(): void {
    this.#loops = [this.#repeat(() => this.#read(), 2_000), this.#repeat(() => this.#write(), 6_000)];
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  /** Returns the ledger's records if both programs answer with this version; otherwise null. */
  async recordsOf(version: number): Promise<readonly string[] | null> {
    const [title, ...records] = (await this.#get('/cgi-bin/ledger'))?.split('\n') ?? [];
    return title === `ledger ${version}` && (await this.#get('/')) === `page ${version}` ? records : null;
  }

  async #read(): Promise<void> {
    const { pages } = this;
    const start = performance.now();
    const hasFailed = (await this.#get('/')) === null;
    const milliseconds = Math.round(performance.now() - start);
    pages.requests += 1;
    if (hasFailed) pages.failures += 1;
    else pages.slowestMilliseconds = Math.max(pages.slowestMilliseconds, milliseconds);
    if (hasFailed !== this.#hasFailed)
      note(hasFailed ? `the page fails after ${milliseconds} ms` : 'the page is back');
    this.#hasFailed = hasFailed;
  }

  async #write(): Promise<void> {
    this.#records += 1;
    const record = String(this.#records);
    if ((await this.#get(`/cgi-bin/ledger?${record}`))?.startsWith('ledger ')) this.acknowledged.push(record);
  }

  async #repeat(work: () => Promise<void>, pauseMilliseconds: number): Promise<void> {
    for (; !this.#isStopped; await pause(pauseMilliseconds)) await work();
  }

  #get(path: string): Promise<string | null> {
    return requestPage({ ...this.#source, path }, limitMilliseconds);
  }
}
