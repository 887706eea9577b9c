import t from 'tap';
import type { HttpRequest } from '../../apiserver/http/exchange.ts';
import { textAnswer } from '../../apiserver/http/plain-answers.ts';
import { gauge } from '../../apiserver/metrics/metric-page.ts';
import { agentPages } from './agent-pages.ts';

t.test(
  "agentPages serves some of the kubelet's pages, and lists them in the answer for an unknown page",
  async (t) => {
    let readings = 0;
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
      metrics: (name: string) =>
        name === 'kubelet' ? [async () => [gauge('readings', 'R.', ++readings)]] : [],
      stats: async (name: string) => ({ name }),
      logs: ['agent', 'system'],
      folder: (first: string) =>
        first !== 'updates' ? null : (name: string) => textAnswer(200, `update ${name}`),
      readLog: async (name: string, lines = 1_000) => {
        if (Number.isNaN(lines)) throw new Error('lines: must be a number');
        return `${name} ${lines}`;
      },
    };
    const askAgent = agentPages(options);
    const ask = async (path: string, method = 'GET'): Promise<string> => {
      const [place = '', query = ''] = path.split('?');
      const request = {
        method,
        headers: {},
        query: new URLSearchParams(query),
        rawQuery: query,
      } as HttpRequest;
      const { code, body } = await askAgent(place, request);
      return `${code} ${Buffer.concat(body as readonly Uint8Array[])}`;
    };
    t.equal(await ask('/healthz'), '200 ok');
    problem = 'the container engine is starting';
    t.equal(await ask('/healthz/'), '503 no containers run: the container engine is starting\n');
    t.equal(await ask('/pods/?watch=true'), '200 /api/v1/pods?fieldSelector=spec.nodeName%3Dn1');
    for (const page of await Promise.all([ask('/metrics'), ask('/metrics/?a=1')]))
      t.match(page, /^readings 1$/m, 'concurrent requests share one measurement');
    t.match(await ask('/stats/summary?only_cpu_and_memory=true'), '"shortSummary"');
    t.equal(await ask('/metrics/apiserver'), '200 /metrics?');
    t.equal(await ask('/logs/'), '200 agent\nsystem\n');
    t.equal(await ask('/logs/system?tailLines=5'), '200 system 5');
    t.equal(await ask('/logs/agent?tailLines=x'), '503 lines: must be a number\n');
    t.equal(await ask('/logs/?query=kubelet&boot=0&tailLines=3'), '200 agent 3');
    for (const query of ['', '/etc/shadow', 'agent&query=system', 'agent&pattern=x'])
      t.match(await ask(`/logs/?query=${query}`), /^400 /);
    t.match(await ask('/runningpods/'), '"runningPods"');
    t.equal(await ask('/updates/0a'), '200 update 0a');
    t.match(await ask('/metrics/constructor'), /^404 .*the node agent has \/healthz, .*\/logs\/agent/);
    t.match(await ask('/pods', 'POST'), /^405 /);
  },
);
