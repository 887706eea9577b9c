import { type AdminClient, type AgentAddress, connectAdmin } from '../admin/client.ts';

/** Opens a connection for a `using` declaration. Rejects with `AdminError`. */
export async function openAgent(agent: AgentAddress): Promise<AdminClient & Disposable> {
  const client = await connectAdmin(agent);
  return Object.assign(client, { [Symbol.dispose]: () => client.close() });
}
