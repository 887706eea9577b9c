/**
 * Remembers machines that are ignored although they know the secret. A machine is ignored if `VoucherGuard`
 * refuses its voucher or its cluster's charter. The console shows these machines to the operator.
 */
import type { Hello } from './enrolment.ts';

const freshMilliseconds = 4_000;
const maxStrangers = 64;
/** Maximum number of sentences on the console. More would hide its other messages. */
const maxSentences = 2;

export class Strangers {
  readonly #heard = new Map<string, { readonly text: string; readonly at: number }>();

  /** @param objection why the machine is ignored; null if it is accepted */
  hear({ id, name, clusterId }: Hello, address: string, objection: string | null, now: number): void {
    this.#heard.delete(id);
    if (objection === null) return;
    const what = clusterId === null ? `The machine ${name}` : `The cluster ${clusterId}`;
    const [oldest] = this.#heard.keys();
    if (this.#heard.size >= maxStrangers && oldest !== undefined) this.#heard.delete(oldest);
    this.#heard.set(id, { text: `${what} at ${address} is ignored: it ${objection}.`, at: now });
  }

  /** Returns sentences about ignored clusters and ignored blank machines, clusters first. */
  sentences(now: number): string[] {
    const fresh = [...this.#heard.values()].filter(({ at }) => now - at < freshMilliseconds);
    return [...new Set(fresh.map(({ text }) => text))].sort().slice(0, maxSentences);
  }
}
