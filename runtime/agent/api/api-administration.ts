/** Passes administration requests to the Kubernetes API or to the component that answers them. */

import { dispatch } from '../../admin/methods.ts';
import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import type { Owner } from '../../components/runner/components.ts';
import type { ContainerCheck } from '../../machine/updates/health.ts';
import { agentMethods } from '../methods.ts';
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

  /** Answers the administration methods of the API, and those that have `owners`. Returns null for others. */
  answer(call: AdminCall, owners: readonly Owner[]): Promise<unknown> | null {
    const owner = owners.find(({ isEnabled }) => isEnabled?.(this.#node.config())) ?? owners[0];
    if (owner === undefined) return dispatch(this.#handlers, call);
    const early = owner.row.isEarly ? this.#node.components() : null;
    return (early ?? this.#started().components).runner.answer(owner.name, call);
  }

  readonly #handlers = agentMethods.serveSome({
    logs: (params) => answerAuditLog(this.#node.config(), params),
    'support.report': ({ part }) => this.#started().service.supportReport(part),
    addons: async () =>
      (await import('../addons/serve-addons.ts')).listAddons(
        this.#node.components() ?? this.#started().components,
      ),
    'addons.cleanUp': async (params) =>
      (await import('../addons/serve-addons.ts')).cleanUpAddon(this.#started().components, params),
    'kubernetes.check': checkUpgrade,
    'containers.check': () => this.#checkContainers(),
  });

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
