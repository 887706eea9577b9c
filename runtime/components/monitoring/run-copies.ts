/** Keeps the addon's objects as `planCopies` wants them. Runs on the leading node. */

import { randomBytes } from '../../base/host/random.ts';
import { messageOf } from '../../base/message-of.ts';
import { addonSettings } from '../../config/addons/list.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import { runController } from '../../kubernetes/client/machinery/controller.ts';
import { pathOf, refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform, type Write } from '../../kubernetes/client/writes.ts';
import type { ComponentContext, Term } from '../component.ts';
import { findCopies } from './copies.ts';
import { copyLabel, nameLabel, namespace, ownName } from './names.ts';
import { planSender, validateRemoteWrite } from './objects/remote-write.ts';
import { keySecretOf } from './objects/shared-objects.ts';
import { type Observed, planCopies } from './plan-copies.ts';

/** An unchanged object is applied again after this time, which undoes the changes of others. */
const repairMilliseconds = 300_000;

export type RunningCopies = ReturnType<typeof runCopies>;

export function runCopies(context: Term, { config, configChanges, members }: ComponentContext) {
  const { informers, client, clock } = context;
  const clusterName = config().cluster.name;
  const inNamespace = { fieldSelector: `metadata.namespace=${namespace}` };
  const nodes = informers.of(resources.nodes);
  const pods = informers.of(resources.pods, inNamespace);
  const claims = informers.of(resources.persistentVolumeClaims, inNamespace);
  const volumes = informers.of(resources.persistentVolumes);
  const deployments = informers.of(resources.deployments, { ...inNamespace, metadataOnly: true });
  const copies = () => findCopies(claims.lister.all(), pods.lister.all(), volumes.lister.all());
  const findSecret = (name: string) => client.find(refIn(resources.secrets, { namespace, name }));
  const applied = new Map<string, { readonly text: string; readonly at: number }>();
  let key: string | null = null;
  let secretProblem: string | null = null;
  let refusal: string | null = null;

  const observe = async (): Promise<Observed> => {
    const settings = addonSettings(config(), 'monitoring');
    const own =
      (await findSecret(ownName)) ??
      (await client.create(resources.secrets, keySecretOf(randomBytes(24).toString('hex'))));
    const remote = settings.remoteWriteSecret === '' ? null : await findSecret(settings.remoteWriteSecret);
    const service = await client.find(refIn(resources.services, { namespace, name: ownName }));
    if (service === null) applied.clear();
    key = atob(own.data?.KEY ?? '');
    secretProblem = validateRemoteWrite(settings, remote);
    return {
      settings,
      clusterName,
      nodes: nodes.lister.all(),
      members: members.known()?.map(({ name }) => name) ?? null,
      copies: copies(),
      serving: service?.spec?.selector?.[copyLabel],
      sender: planSender(settings, remote),
      nowMilliseconds: clock.wallNow(),
      keyId: own.metadata.uid ?? '',
    };
  };
  const send = async (write: Write): Promise<void> => {
    if (write.kind !== 'patch') return perform(client, write);
    const [path, text] = [pathOf(write.ref, write.ref), JSON.stringify(write.patch)];
    const last = applied.get(path);
    if (last?.text === text && clock.now() - last.at < repairMilliseconds) return;
    await client.patch(write.ref, write.patch);
    applied.set(path, { text, at: clock.now() });
  };
  const act = async (writes: readonly Write[]): Promise<void> => {
    try {
      for (const write of writes) await send(write);
      refusal = null;
    } catch (error) {
      if (error instanceof ApiError && [400, 403, 422].includes(error.code))
        refusal = `The API refuses an object of the addon monitoring: ${messageOf(error)}`;
      throw error;
    }
  };
  deployments.listen(({ next }) => {
    if (next === null) applied.clear();
  });
  const queue = runController(
    {
      name: 'monitoring',
      sources: [nodes, pods, claims, deployments].map((informer) => ({
        informer,
        keysOf: ({ metadata }) =>
          informer === nodes || metadata.labels?.[nameLabel] === ownName ? [ownName] : [],
      })),
      reads: [volumes],
      regularly: { keys: () => [ownName], everyMilliseconds: 30_000 },
      observe,
      plan: (observed) => [planCopies(observed)],
      act,
    },
    context,
  );
  configChanges.listen(() => queue.add(ownName), context.signal);
  return {
    copies,
    /** The key that permits writing to a copy. Null until the objects have been read. */
    key: () => key,
    problems: () => [secretProblem, refusal].filter((text) => text !== null),
  };
}
