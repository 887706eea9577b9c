import t from 'tap';
import { anonymous } from '../../api/user.ts';
import type { HttpRequest } from '../../apiserver/http/exchange.ts';
import { textAnswer } from '../../apiserver/http/plain-answers.ts';
import { kubeletRequests } from './kubelet-requests.ts';

t.test('kubeletRequests demands the subresource of each page, for this node', async (t) => {
  const paths = ['/metrics/node', '/stats/summary', '/pods', '/healthz', '/logs/agent', '//metrics'];
  // Each user has the one right that its name says.
  for (const [name, codes] of [
    ['n1/metrics', '200 403 403 403 404 404'],
    ['n1/stats', '403 200 403 403 404 404'],
    ['n1/proxy', '403 403 200 200 404 404'],
    ['n2/metrics', '403 403 403 403 404 404'],
    [anonymous.name, '401 401 401 401 401 401'],
  ] as const) {
    const handle = kubeletRequests({
      access: {
        authenticate: async () => ({ kind: 'user', user: { ...anonymous, name }, audiences: [] }),
        authorizer: async () => (asked) => ({
          isAllowed: asked.kind === 'resource' && `${asked.name}/${asked.subresource}` === name,
          reason: '',
        }),
      },
      nodeName: () => 'n1',
      askAgent: async () => textAnswer(200, ''),
      onFault: (error) => t.error(error),
    });
    const answers = await Promise.all(paths.map((path) => handle({ path } as HttpRequest)));
    t.equal(answers.map(({ code }) => code).join(' '), codes, name);
  }
});
