/**
 * Authenticates and authorizes requests to the kubelet's port. The port only reads statistics. Logs and
 * commands go through the API, where admission and the audit log see them. (pkg/kubelet/server/auth.go)
 */
import { ApiError } from '../../api/status.ts';
import { anonymous } from '../../api/user.ts';
import { forbiddenRequest, type ResourceAttributes } from '../../apiserver/authorization/attributes.ts';
import type { Access } from '../../apiserver/http/api-server.ts';
import type { HttpHandler, HttpRequest } from '../../apiserver/http/exchange.ts';
import { textAnswer } from '../../apiserver/http/plain-answers.ts';
import type { AskAgent } from './agent-pages.ts';

export interface KubeletRequestsOptions {
  readonly access: Pick<Access, 'authenticate' | 'authorizer'>;
  readonly nodeName: () => string | null;
  readonly askAgent: AskAgent;
  readonly onFault: (error: unknown, request: HttpRequest) => void;
}

/** For the first part of each path: the subresources of the Node, of which the user needs one. */
const subresources = new Map([
  ['metrics', ['metrics']],
  ['stats', ['stats']],
  ['pods', ['proxy', 'pods']],
  ['healthz', ['proxy', 'healthz']],
]);

/** The handler never rejects. */
export function kubeletRequests(options: KubeletRequestsOptions): HttpHandler {
  return (request) =>
    answer(options, request).catch((error: unknown) => {
      if (error instanceof ApiError) return textAnswer(error.code, `${error.message}\n`);
      options.onFault(error, request);
      return textAnswer(500, 'the page failed: the log of this node has the details\n');
    });
}

async function answer({ access, nodeName, askAgent }: KubeletRequestsOptions, request: HttpRequest) {
  const identity = await access.authenticate(request);
  if (identity.kind === 'refused' || identity.user.name === anonymous.name)
    throw new ApiError('Unauthorized', 'Unauthorized');
  const choices = (subresources.get(request.path.split('/')[1] ?? '') ?? []).map(
    (subresource): ResourceAttributes => ({
      kind: 'resource',
      user: identity.user,
      verb: 'get',
      group: '',
      version: 'v1',
      resource: 'nodes',
      subresource,
      namespace: '',
      name: nodeName() ?? '',
      fields: [],
    }),
  );
  const [usual] = choices;
  if (usual === undefined)
    return textAnswer(
      404,
      '404 page not found: this port has /metrics, /stats/summary, /pods and /healthz\n',
    );
  const authorize = await access.authorizer();
  if (!choices.some((one) => authorize(one).isAllowed)) throw forbiddenRequest(usual, '');
  return await askAgent(request.path, request);
}
