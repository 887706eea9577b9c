/** Passes administration requests to the Kubernetes API or to the component that answers them. */
import { type AdminCall, AdminRefusal, dispatch } from '../../admin/server.ts';
import { components } from '../../components/runner/components.ts';
import type { ContainerCheck } from '../../machine/updates/health.ts';
import { answerAuditLog } from './audit/read-audit.ts';
import type { NodeComponents } from './node-components.ts';
import type { ApiService } from './service.ts';
import type { ServingNode } from './serving-node.ts';
import { checkUpgrade } from './upgrade-check.ts';

export class ApiAdministration {
  readonly #node: ServingNode;
  #checking: Promise<string> | null = null;

  constructor(node: ServingNode) {
    this.#node = node;
  }

  /** Answers the administration methods of the API and the components. Returns null for other methods. */
  answer(call: AdminCall): Promise<unknown> | null {
    const owners = components.filter(({ methods }) => methods?.some((method) => method === call.method));
    const owner = owners.find(({ isEnabled }) => isEnabled?.(this.#node.config())) ?? owners[0];
    const early = owner?.earlyMethods?.some((method) => method === call.method)
      ? this.#node.components()
      : null;
    if (owner !== undefined) return (early ?? this.#started().components).runner.answer(owner.name, call);
    return dispatch(
      {
        logs: (params) => answerAuditLog(this.#node.config(), params),
        'support.report': ({ part }) => this.#started().service.supportReport(part),
        addons: async () =>
          (await import('../addons/serve-addons.ts')).listAddons(
            this.#node.components() ?? this.#started().components,
          ),
        'addons.cleanUp': async (params) =>
          (await import('../addons/serve-addons.ts')).cleanUpAddon(this.#started().components, params),
        'kubernetes.check': async () => checkUpgrade(),
        'containers.check': () => this.#checkContainers(),
      },
      call,
    );
  }

  /** Throws `AdminRefusal` until the API has started. */
  #started(): { readonly service: ApiService; readonly components: NodeComponents } {
    const service = this.#node.service();
    const running = this.#node.components();
    if (service && running) return { service, components: running };
    if (!this.#node.config().api.enabled)
      throw new AdminRefusal(
        'disabled',
        'This machine does not serve the Kubernetes API: set api.enabled to true, or ask another machine.',
      );
    throw new AdminRefusal(
      'unavailable',
      'This machine does not serve the Kubernetes API at the moment: try again, or ask another machine.',
    );
  }

  /** Starts and removes a container. Concurrent calls share one check. */
  async #checkContainers(): Promise<ContainerCheck> {
    const { node, api } = this.#node.config();
    if (node.containers === 'off' || node.witness || !api.enabled) return { kind: 'off' };
    const { checkContainers } = await import('../../components/containers/container-check.ts');
    this.#checking ??= checkContainers(this.#node.config(), {
      node: this.#node.components()?.node() ?? null,
      problem: this.#node.components()?.problem() ?? 'the node agent has not started',
      hasQuorum: this.#node.hasQuorum(),
    }).finally(() => {
      this.#checking = null;
    });
    const problem = await this.#checking;
    return problem === '' ? { kind: 'started' } : { kind: 'failed', problem };
  }
}
