/** Starts the component that shuts a whole site down, and that ends a machine's part in it after the boot. */
import { askAgent } from '../../admin/client.ts';
import { pause } from '../../base/clock.ts';
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { switchedOffAnnotation } from '../../kubernetes/controllers/nodes/node-object.ts';
import type { ComponentContext, RunningComponent } from '../component.ts';
import { componentClient } from '../runner/rights.ts';

const retryMilliseconds = 5_000;

export function start(context: ComponentContext): RunningComponent {
  const { config, server, serving, log } = context;
  const client = componentClient(server, 'trivet-power/1');
  let hasBegun = false;
  const mark = async (name: string): Promise<void> => {
    hasBegun = true;
    if (serving.obstacle === null) await annotate(client, name, 'true');
  };
  void unmark(context, client, () => hasBegun);
  return {
    methods: {
      'site.shutdown': async (params) => {
        const { shutDownSite } = await import('./shut-down-site.ts');
        const { cluster, admin } = config();
        const tell = (names: readonly string[] | null) =>
          askAgent(admin.socket, 'members.shutdown', { names });
        return await shutDownSite({ cluster: cluster.name, tell, mark, log }, params);
      },
    },
  };
}

async function unmark(context: ComponentContext, client: ApiClient, isOver: () => boolean): Promise<void> {
  const { nodeName, clock, signal } = context;
  for (; !signal.aborted && !isOver(); await pause(clock, retryMilliseconds, signal)) {
    const name = nodeName();
    if (name === null) continue;
    try {
      const node = await client.find(refIn(resources.nodes, { name }));
      if (stringAt(node, 'metadata', 'annotations', switchedOffAnnotation))
        await annotate(client, name, null);
      return;
    } catch {
      // After a site's start, the quorum comes only with the other machines.
    }
  }
}

async function annotate(client: ApiClient, name: string, value: string | null): Promise<void> {
  const body = { metadata: { annotations: { [switchedOffAnnotation]: value } } };
  await client.patch(refIn(resources.nodes, { name }), { kind: 'merge', body });
}
