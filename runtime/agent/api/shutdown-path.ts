/**
 * Lets a client of the Kubernetes API, such as the pod of a UPS, shut the site down. The path is no resource,
 * so the right to it gives nothing else, and no stored request can act again after the next start.
 */
import { localCall } from '../../admin/server.ts';
import { shutdownPath } from '../../admin/site-shutdown.ts';
import { messageOf } from '../../base/message-of.ts';
import type { ComponentRunner } from '../../components/runner/component-runner.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import { attributesOf, forbiddenRequest } from '../../kubernetes/apiserver/authorization/attributes.ts';
import type { Access } from '../../kubernetes/apiserver/http/api-server.ts';
import type { Around } from '../../kubernetes/apiserver/http/around.ts';
import type { HttpAnswer } from '../../kubernetes/apiserver/http/exchange.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';

export function serveShutdown(
  runner: Pick<ComponentRunner, 'answer'>,
  access: Pick<Access, 'authorizer'>,
  clusterName: () => string,
): Around {
  return async ({ request, info, user, annotations }, run) => {
    if (request.path !== shutdownPath) return await run(request);
    const asked = attributesOf(user, info, request.query);
    const { isAllowed, reason } = (await access.authorizer())(asked);
    annotations['authorization.k8s.io/decision'] = isAllowed ? 'allow' : 'forbid';
    annotations['authorization.k8s.io/reason'] = reason;
    if (!isAllowed) return refusal(forbiddenRequest(asked, reason));
    if (request.method !== 'POST') return refusal(new ApiError('MethodNotAllowed', 'Use POST.'));
    // A mistyped test must not switch the site off. kubectl adds `timeout`.
    const words = [...request.query].filter(([name]) => name !== 'timeout').map((pair) => pair.join('='));
    if (words.some((word) => word !== 'dryRun=All'))
      return refusal(new ApiError('BadRequest', 'The only parameter is dryRun=All. Nothing was done.'));
    const call = localCall('site.shutdown', {
      confirm: words.length > 0 ? null : clusterName(),
      isUrgent: true,
    });
    return await runner.answer('power', call).then(
      (answer) => jsonAnswer(200, answer as object),
      (error: unknown) => refusal(new ApiError('ServiceUnavailable', messageOf(error))),
    );
  };
}

function refusal(error: ApiError): HttpAnswer {
  return jsonAnswer(error.code, error.toStatus());
}
