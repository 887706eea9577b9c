/** `trivet run`: runs a command in a new container of a service, and removes that container afterwards. */
import { constants } from 'node:os';
import type { ApiAccess } from '../../cluster/operator/api-request.ts';
import { hasEnded, ownerOf } from '../../components/problems/application-problems.ts';
import { explainPods } from '../../components/problems/explain-pod.ts';
import type { Job } from '../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { pathOf, resources } from '../../kubernetes/client/object-ref.ts';
import { CommandError } from '../words/command-error.ts';
import { attachStreams, brokenPipeCode, wantsTerminal } from './attach-streams.ts';
import { findServices, type Service } from './find-services.ts';
import { type OneOff, oneOffJob } from './one-off-job.ts';
import { awaitNo, listPods, podPath, statusIn } from './service-pods.ts';
import { send } from './site-api.ts';

export interface RunOptions extends Omit<OneOff, 'hasTerminal'> {
  readonly allowsTerminal: boolean;
}

/** Longer than a service waits for those that it depends on. */
const startSeconds = 420;
const endSeconds = 120;

export async function runCommand(api: ApiAccess, name: string, options: RunOptions): Promise<void> {
  const service = (await findServices(api, [name]))[0]!;
  const { namespace } = service;
  const hasTerminal = wantsTerminal(options.allowsTerminal);
  const wanted = oneOffJob(service, { ...options, hasTerminal });
  const job = await send<Job>(api, 'POST', pathOf(resources.jobs, { namespace }), wanted);
  const jobName = job?.metadata?.name ?? '';
  const remove = () =>
    send(api, 'DELETE', pathOf(resources.jobs, { namespace, name: jobName }), {
      propagationPolicy: 'Background',
    });
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(
      signal,
      () => void Promise.allSettled([remove()]).then(() => process.exit(128 + constants.signals[signal])),
    );
  const pod = await awaitStart(api, service, jobName).catch(async (error: unknown) => {
    await remove();
    throw error;
  });
  // After a lost connection, the Job stays, because half a migration is worse than an unseen one.
  const code = await attachStreams(api, {
    path: podPath(pod, 'attach'),
    container: service.container,
    hasTerminal,
    firstInput: '\x04',
  });
  if (code === brokenPipeCode) {
    process.exitCode = code;
    await remove();
    return;
  }
  const obstacle = await awaitNo(endSeconds, async () => {
    const now = await send<Pod>(api, 'GET', podPath(pod));
    if (now === null) throw new CommandError('The container was removed before its result was known.');
    process.exitCode = statusIn(now, service.container)?.state?.terminated?.exitCode;
    return process.exitCode === undefined ? 'The program has closed its output, but still runs.' : null;
  });
  if (obstacle !== null)
    throw new CommandError(`${obstacle} To end it: kubectl -n ${namespace} delete job ${jobName}`);
  await remove();
}

async function awaitStart(api: ApiAccess, service: Service, job: string): Promise<Pod> {
  let pod: Pod | undefined;
  const obstacle = await awaitNo(startSeconds, async () => {
    pod = (await listPods(api, [service])).find((one) => ownerOf(one).name === job);
    if (pod === undefined) return `The Job ${job} has no pod yet.`;
    if (statusIn(pod, service.container)?.state?.running) return null;
    const { advice = '', hasFailed } = explainPods([pod]) ?? {};
    if (hasFailed || hasEnded(pod)) throw new CommandError(`The command did not start. ${advice}`);
    return advice;
  });
  if (obstacle !== null) throw new CommandError(`The command did not start. ${obstacle}`);
  return pod!;
}
