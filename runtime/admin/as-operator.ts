/** Sends requests through the agent's own socket, with the checks and the audit log of any operator. */
import { type AdminClient, connectAdmin } from './client.ts';

export async function asOperator<Result>(
  { socket, operator }: { readonly socket: string; readonly operator: string },
  work: (agent: AdminClient) => Promise<Result>,
): Promise<Result> {
  const agent = await connectAdmin(socket);
  agent.nameOperator(operator);
  return await work(agent).finally(() => agent.close());
}
