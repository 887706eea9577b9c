import t from 'tap';
import type { HttpRequest } from '../../apiserver/http/exchange.ts';
import { textAnswer } from '../../apiserver/http/plain-answers.ts';
import { answerAgentPage } from './agent-pages.ts';

t.test(
  "answerAgentPage serves some of the kubelet's pages, and lists them in the answer for an unknown page",
  async (t) => {
    let problem = '';
    const options = {
      server: {
        handleAs: async (_: unknown, { path, query }: HttpRequest) => ({
          code: 200,
          headers: {},
          body: [Buffer.from(`${path}?${query}`)],
        }),
      },
      nodeName: () => 'n1',
      problem: () => problem,
      metrics: () => [],
      logs: ['agent', 'system'],
      folder: (first: string) =>
        first !== 'updates' ? null : (name: string) => textAnswer(200, `update ${name}`),
      readLog: async (name: string, lines = 1_000) => {
        if (Number.isNaN(lines)) throw new Error('lines: must be a number');
        return `${name} ${lines}`;
      },
    };
    const ask = async (path: string, method = 'GET'): Promise<string> => {
      const [place = '', query = ''] = path.split('?');
      const request = { method, query: new URLSearchParams(query), rawQuery: query } as HttpRequest;
      const { code, body } = await answerAgentPage(options, place, request);
      return `${code} ${Buffer.concat(body as readonly Uint8Array[])}`;
    };
    t.equal(await ask('/healthz'), '200 ok');
    problem = 'the container engine is starting';
    t.equal(await ask('/healthz/'), '503 no containers run: the container engine is starting\n');
    t.equal(await ask('/pods/?watch=true'), '200 /api/v1/pods?fieldSelector=spec.nodeName%3Dn1');
    t.equal(await ask('/metrics'), '200 /metrics?');
    t.equal(await ask('/logs/'), '200 agent\nsystem\n');
    t.equal(await ask('/logs/system?tailLines=5'), '200 system 5');
    t.equal(await ask('/logs/agent?tailLines=x'), '503 lines: must be a number\n');
    t.equal(await ask('/updates/0a'), '200 update 0a');
    t.match(await ask('/stats/summary'), /^404 .*the node agent has \/healthz, .*\/logs\/agent/);
    t.match(await ask('/pods', 'POST'), /^405 /);
  },
);
