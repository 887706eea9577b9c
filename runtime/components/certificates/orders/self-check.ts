/** Publishes the answers to challenges, and waits until the nodes serve them. A failed challenge counts. */
import { pause } from '../../../base/clock.ts';
import type { Address } from '../../../base/http/dial.ts';
import { readBody } from '../../../base/http/read-body.ts';
import { send } from '../../../base/http/send.ts';
import { AcmeError } from '../acme/transport.ts';
import type { IssuerContext } from '../issuers.ts';
import { challengesRef, writeData } from '../own-objects.ts';

export interface SelfCheckContext extends Pick<IssuerContext, 'client' | 'clock' | 'signal'> {
  /** The HTTP ports of the nodes that serve the ingress. */
  readonly listIngresses: () => Promise<readonly Address[]>;
}

/** The order waits this many rounds, one a second, for a node that gives another answer. */
const maxRounds = 30;
/** A silent node is skipped after these rounds, because a firewall may close port 80 between the nodes. */
const maxSilentRounds = 8;
const limitMilliseconds = 3_000;
const maxBytes = 1_024;

/** Rejects with `AcmeError` if more nodes keep giving another answer than give the right one. */
export async function publishAnswers(
  context: SelfCheckContext,
  host: string,
  answers: Readonly<Record<string, string>>,
): Promise<void> {
  const { client, clock, signal } = context;
  await writeData(client, challengesRef, answers);
  // A node gets all answers in one reload, so one of them is enough.
  const [token, expected] = Object.entries(answers)[0] ?? [];
  const url = new URL(`http://${host}/.well-known/acme-challenge/${token}`);
  const waiting = new Set(await context.listIngresses());
  const nodeCount = waiting.size;
  const wrong = new Set<Address>();
  const check = async (address: Address): Promise<void> => {
    const body = await readBody(await send(url, { address, signal, limitMilliseconds }), maxBytes);
    if (body?.toString() === expected) waiting.delete(address);
    else wrong.add(address);
  };
  for (let round = 1; ; round += 1) {
    await pause(clock, 1_000, signal);
    signal.throwIfAborted();
    await Promise.allSettled([...waiting].map(check));
    const late = [...waiting].filter((address) => wrong.has(address));
    if ((nodeCount > 0 && waiting.size === 0) || (late.length === 0 && round >= maxSilentRounds)) return;
    if (round < maxRounds) continue;
    // One faulty node must not let the certificates expire, and the server may never ask that node.
    if (nodeCount - waiting.size >= late.length) return;
    throw new AcmeError(
      'notServed',
      `The ingress at ${late[0]?.host} does not serve the answer for the ACME server yet, so the order waits. If this lasts, see trivet addons.`,
    );
  }
}
