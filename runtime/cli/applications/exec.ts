/** `trivet exec`: runs a program in a service's container. */
import type { ApiAccess } from '../../cluster/operator/api-request.ts';
import { CommandError } from '../words/command-error.ts';
import { attachStreams, wantsTerminal } from './attach-streams.ts';
import { findServices } from './find-services.ts';
import { listPods, podPath, podsOf, statusIn } from './service-pods.ts';

export interface ExecOptions {
  readonly command: readonly string[];
  /** Counts the running containers from 1, the oldest first. */
  readonly index: number;
  readonly allowsTerminal: boolean;
}

export async function execCommand(api: ApiAccess, name: string, options: ExecOptions): Promise<void> {
  const { command, index } = options;
  const services = await findServices(api, [name]);
  const { container, title } = services[0]!;
  const running = podsOf(services[0]!, await listPods(api, services)).filter(
    (pod) => statusIn(pod, container)?.state?.running && !pod.metadata?.deletionTimestamp,
  );
  const pod = running[index - 1];
  if (pod === undefined)
    throw new CommandError(
      running.length > 0
        ? `--index ${index}: ${title} runs only ${running.length} of them.`
        : `${title} is not running: see "trivet ps". "trivet run ${title} COMMAND" starts a container for the command.`,
    );
  const hasTerminal = wantsTerminal(options.allowsTerminal);
  process.exitCode = await attachStreams(api, {
    path: podPath(pod, 'exec'),
    container,
    command,
    hasTerminal,
  });
}
