/**
 * Limits an addon's requests to the rights that it declares, because addons act on objects that users write.
 * The rights are code, and not RBAC objects: they must match the node's own version, and nobody may delete
 * them. An allowed request goes on as the API server's user, which members of all versions accept.
 */

import { derived } from '../../base/derived.ts';
import type { Log } from '../../base/logging/log.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { Attributes } from '../../kubernetes/apiserver/authorization/attributes.ts';
import { attributesOf } from '../../kubernetes/apiserver/authorization/attributes.ts';
import { rule } from '../../kubernetes/apiserver/authorization/default-roles/role.ts';
import { allows, type PolicyRule } from '../../kubernetes/apiserver/authorization/policy-rule.ts';
import type { HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import { readRequest } from '../../kubernetes/apiserver/request/request-info.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import type { Informers, Part } from '../../kubernetes/client/machinery/informers.ts';
import { pathOf, type Resource } from '../../kubernetes/client/object-ref.ts';
import { clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import type { AddonRights, ComponentModule, NodeServices, Server } from '../component.ts';

/** The client has the rights of the component to which the runner has given `server`. */
export function componentClient(server: Server, userAgent: string): ApiClient {
  return clientAs({ server, userAgent }, masterUser);
}

/** Returns a rule for reading the Secrets that settings name. Empty names stand for no Secret. */
export function secretsNamed(...names: readonly (string | null | undefined)[]): readonly PolicyRule[] {
  const resourceNames = names.filter((name): name is string => Boolean(name));
  return resourceNames.length === 0 ? [] : [{ ...rule('get', '-', 'secrets'), resourceNames }];
}

export class RightsGuard {
  readonly #name: string;
  readonly #log: Log;
  readonly #rights: (() => AddonRights) | undefined;

  constructor(
    name: string,
    { rights }: Pick<ComponentModule, 'rights'>,
    { config, log }: Pick<NodeServices, 'config' | 'log'>,
  ) {
    this.#name = name;
    this.#log = log;
    this.#rights = rights && derived(() => [config()], rights);
  }

  server(shared: Server): Server {
    if (this.#rights === undefined) return shared;
    return {
      handleAs: async (user, request) => {
        const info = readRequest(request.method, request.path, request.query);
        // The API refuses a path that cannot be read.
        const asked = info && attributesOf(user, info, request.query);
        if (asked === null || this.#allows(asked) || this.#allows(await withCreatedName(asked, request)))
          return await shared.handleAs(user, request);
        return jsonAnswer(403, this.#refusal(`${asked.verb} ${request.path}`).toStatus());
      },
    };
  }

  /** Limits the clients and informers of a leader. `server` must be limited already. */
  term(context: ControllerContext, server: Server): ControllerContext {
    if (this.#rights === undefined) return context;
    const client = componentClient(server, `trivet-${this.#name}/1`);
    const of: Informers['of'] = <Type>(resource: Resource<Type>, part?: Part) => {
      const namespace = /^metadata\.namespace=([\w-]+)$/.exec(part?.fieldSelector ?? '')?.[1] ?? '';
      const path = pathOf(resource, { namespace });
      const query = new URLSearchParams({ watch: 'true' });
      const info = readRequest('GET', path, query);
      if (!info || !this.#allows(attributesOf(masterUser, info, query))) throw this.#refusal(`watch ${path}`);
      return context.informers.of(resource, part);
    };
    return { ...context, informers: { of }, manager: client, clientOf: () => client };
  }

  #allows(asked: Attributes): boolean {
    const { everywhere = [], kubeSystem = [] } = this.#rights?.() ?? {};
    const isOwn = asked.kind === 'resource' && asked.namespace === 'kube-system';
    return [...everywhere, ...(isOwn ? kubeSystem : [])].some((one) => allows(one, asked));
  }

  #refusal(request: string): ApiError {
    const text = `the rights of the addon ${this.#name} do not allow "${request}": report this as a fault of Trivet`;
    this.#log.error(text);
    return new ApiError('Forbidden', text);
  }
}

async function withCreatedName(asked: Attributes, request: HttpRequest): Promise<Attributes> {
  if (asked.kind !== 'resource' || asked.verb !== 'create' || asked.name !== '') return asked;
  const body: Partial<ApiObject> | null = JSON.parse(Buffer.from(await request.readBody()).toString());
  return { ...asked, name: body?.metadata?.name ?? '' };
}
