/**
 * The name server of the set-up network. Every name leads to the page, so that a phone takes the network for
 * a hotel's, opens the page by itself, and does not send the browser through its mobile network.
 */
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import { orNull } from '../../../base/or-null.ts';
import { pageAddresses } from '../open-page.ts';

export async function catchNames(port: number, host: string): Promise<Socket> {
  const socket = createSocket('udp4', (message, sender) => {
    const answer = orNull(() => answerTo(message));
    if (answer !== null && sender.port > 0) socket.send(answer, sender.port, sender.address, () => {});
  });
  await once(socket.bind(port, host), 'listening');
  return socket;
}

function answerTo(message: Buffer): Buffer | null {
  const { id, type, questions: [question] = [] } = decode(message);
  if (type !== 'query' || question === undefined) return null;
  // A phone must not remember the address when it is back in its own network.
  const address = { type: 'A', name: question.name, ttl: 0, data: pageAddresses.radio } as const;
  const answers = question.type === 'A' ? [address] : [];
  return encode({ id, type: 'response', flags: AUTHORITATIVE_ANSWER, questions: [question], answers });
}
