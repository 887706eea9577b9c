/**
 * Answers requests for the logs, processes and ports of pods. If the pod runs on another node, the request is
 * forwarded to the API server of that node.
 */

import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import type { UserInfo } from '../../api/user.ts';
import {
  admitted,
  type ConnectionHandler,
  type ConnectionHandlers,
} from '../../apiserver/handlers/connections.ts';
import type { HttpAnswer, HttpRequest } from '../../apiserver/http/exchange.ts';
import { textAnswer } from '../../apiserver/http/plain-answers.ts';
import { findPod } from './find-object.ts';
import { type LocalPods, serveCommand, serveLog, servePortForward } from './local-pods.ts';

export interface PodConnectionsOptions {
  /** The name of this node; null while it is unknown. */
  readonly nodeName: () => string | null;
  /** Null if this node runs no containers. */
  readonly local: () => LocalPods | null;
  readonly forward: (nodeName: string, request: HttpRequest, user: UserInfo) => Promise<HttpAnswer>;
}

type Serve = (local: LocalPods, pod: Pod, request: HttpRequest) => Promise<HttpAnswer>;

export function podConnections(options: PodConnectionsOptions): ConnectionHandlers {
  const onNode =
    (serve: Serve): ConnectionHandler =>
    async (asked, request) => {
      const pod = await findPod(asked);
      const nodeName = pod.spec?.nodeName ?? '';
      if (nodeName === '' && serve === serveLog) return textAnswer(200, '');
      if (nodeName === '')
        throw new ApiError('BadRequest', `pod ${pod.metadata?.name} does not have a host assigned`);
      if (nodeName !== options.nodeName())
        return await options.forward(nodeName, request, asked.request.user);
      const local = options.local();
      if (local !== null) return await serve(local, pod, request);
      throw new ApiError('ServiceUnavailable', `node ${nodeName} runs no containers now`);
    };
  return {
    '/pods/log': onNode(serveLog),
    '/pods/exec': admitted(onNode((local, pod, request) => serveCommand(local, 'exec', pod, request))),
    '/pods/attach': admitted(onNode((local, pod, request) => serveCommand(local, 'attach', pod, request))),
    '/pods/portforward': admitted(onNode(servePortForward)),
  };
}
