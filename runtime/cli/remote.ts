/**
 * The entry point of the bundle with the code for remote nodes. The executable loads this bundle only when a
 * command needs it.
 */
import type { AgentAddress } from '../admin/client.ts';
import { type LogsOptions, openLog, printLogs } from './logs.ts';

export { execCommand } from './applications/exec.ts';
export { psCommand } from './applications/ps.ts';
export { runCommand } from './applications/run.ts';
export { serviceLogs } from './applications/service-logs.ts';
export { withApi } from './applications/site-api.ts';
export { changeServices } from './applications/stop-start.ts';
export { clustersCommand } from './clusters/clusters-command.ts';
export { connectRemote } from './connect-remote.ts';
export { kubeconfigCommand } from './kubeconfig.ts';
export { offerUpdateCommand } from './offer-update.ts';
export { operatorsCommand } from './operators.ts';
export { remoteStatusCommand } from './remote-status.ts';
export { updateClusterCommand } from './update-cluster.ts';

/**
 * Prints the log of a node. The function is defined here because it needs libraries that are only part of
 * this bundle.
 */
export async function logsCommand(agent: AgentAddress, options: LogsOptions): Promise<void> {
  await printLogs(() => openLog(agent), options);
}
