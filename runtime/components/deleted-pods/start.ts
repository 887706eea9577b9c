/** Serves the logs that nodes keep of deleted pods (`kubernetes/node/logs/kept-logs.ts`). */
import type { ComponentContext, RunningComponent } from '../component.ts';
import { deletedPodCalls } from './calls.ts';
import { methods } from './methods.ts';

export function start({ config, server, members, status }: ComponentContext): RunningComponent {
  const site = { server, members, status, logs: config().containers.logs };
  const own = () => import('./own-logs.ts');
  const all = () => import('./site-logs.ts');
  return {
    calls: deletedPodCalls.serve({
      'deletedPods.list': async () => (await own()).listOwn(site.logs),
      'deletedPods.read': async (params, signal) => (await own()).readOwn(site.logs, params, signal),
    }),
    methods: methods.serve({
      'deletedPods.list': async () => (await all()).listDeleted(site),
      'deletedPods.read': async (params) => (await all()).readDeleted(site, params),
    }),
  };
}
