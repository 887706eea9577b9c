/** The connection for requests that can take hours. */
import { type AdminClient, type AgentAddress, connectAdmin } from '../../admin/client.ts';

export const noLimit = { timeoutMilliseconds: 0 };
const pingMilliseconds = 20_000;

/** Pings keep routers from forgetting the connection, and end it if the machine has lost power. */
export async function withAgent<Result>(
  agent: AgentAddress,
  work: (client: AdminClient) => Promise<Result>,
): Promise<Result> {
  const client = await connectAdmin(agent);
  const ping = () => client.request('ping', {}, { timeoutMilliseconds: 300_000 }).catch(() => client.close());
  using _pinging = setInterval(ping, pingMilliseconds);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}
