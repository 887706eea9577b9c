/**
 * Starts the component that stops pods before a planned restart, shuts a whole site down, and ends a
 * machine's part in that shutdown after the boot.
 */
import { askAgent } from '../../admin/client.ts';
import { powerRequestMilliseconds } from '../../admin/stop-pods.ts';
import { retry } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { switchedOffAnnotation } from '../../kubernetes/controllers/nodes/node-object.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { componentClient } from '../runner/rights.ts';
import { powerCalls } from './calls.ts';
import { methods } from './methods.ts';

/** Stopped pods start again after this time, because the restart must have been called off. */
const holdMilliseconds = 30_000;

export function start(context: ComponentContext): RunningComponent {
  const { config, server, serving, log } = context;
  const client = componentClient(server, 'trivet-power/1');
  let hasBegun = false;
  const mark = async (name: string): Promise<void> => {
    hasBegun = true;
    if (serving.obstacle === null) await annotate(client, name, 'true');
  };
  void unmark(context, client, () => hasBegun);
  const stopOwnPods = async (hold: number) => {
    await context.runningNode()?.stopPods(hold);
    return {};
  };
  const stopPods = async (name: string): Promise<unknown> => {
    if (name === context.nodeName()) return await stopOwnPods(powerRequestMilliseconds);
    const { protocol = 1 } = context.members.cluster()?.members.find((one) => one.name === name) ?? {};
    return protocol >= 2 && (await powerCalls.send(context, name, 'power.stopPods', {}, context.signal));
  };
  return {
    // The machine then waits for the slowest pod of the site.
    calls: powerCalls.serve({ 'power.stopPods': () => stopOwnPods(powerRequestMilliseconds) }),
    methods: methods.serve({
      'pods.stop': () => stopOwnPods(holdMilliseconds),
      'site.shutdown': async (params) => {
        const { shutDownSite } = await import('./shut-down-site.ts');
        const { cluster, admin } = config();
        const tell = (names: readonly string[] | null) =>
          askAgent(admin.socket, 'members.shutdown', { names });
        return await shutDownSite({ cluster: cluster.name, tell, mark, stopPods, log }, params);
      },
    }),
  };
}

async function unmark(context: ComponentContext, client: ApiClient, isOver: () => boolean): Promise<void> {
  // After a site's start, the quorum comes only with the other machines.
  await retry(
    { ...context, everyMilliseconds: 5_000, failure: 'the Node is still marked as off' },
    async () => {
      const name = context.nodeName();
      if (isOver() || name === null) return isOver();
      const node = await client.find(refIn(resources.nodes, { name }));
      if (node?.metadata.annotations?.[switchedOffAnnotation]) await annotate(client, name, null);
      return true;
    },
  );
}

async function annotate(client: ApiClient, name: string, value: string | null): Promise<void> {
  const body = { metadata: { annotations: { [switchedOffAnnotation]: value } } };
  await client.patch(refIn(resources.nodes, { name }), { kind: 'merge', body });
}
