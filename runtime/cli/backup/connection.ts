/** The connection for requests that can take hours. */
import type { AdminClient, AgentAddress } from '../../admin/client.ts';
import { openAgent } from '../open-agent.ts';

export const noLimit = { timeoutMilliseconds: 0 };
const pingMilliseconds = 20_000;

/** Pings keep routers from forgetting the connection, and end it if the machine has lost power. */
export async function withAgent<Result>(
  agent: AgentAddress,
  work: (client: AdminClient) => Promise<Result>,
): Promise<Result> {
  using client = await openAgent(agent);
  const ping = () => client.request('ping', {}, { timeoutMilliseconds: 300_000 }).catch(() => client.close());
  using _pinging = setInterval(ping, pingMilliseconds);

  return await work(client);
}
