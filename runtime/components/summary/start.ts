/** Starts the component `summary`. It does nothing until somebody asks. */
import type { SiteFacts } from '../../machine/console/summary.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../component.ts';
import { methods } from './methods.ts';

declare module '../component.ts' {
  interface UsableComponents {
    readonly summary: RunningSummary;
  }
}

interface RunningSummary extends RunningComponent {
  readonly read: () => Promise<SiteFacts>;
}

/** It sends no requests to the API. */
export const rights = (): AddonRights => ({});

export function start(context: ComponentContext): RunningSummary {
  let reader: Promise<() => Promise<SiteFacts>> | undefined;
  const read = async () => {
    reader ??= import('./read-site.ts').then(({ siteReader }) => siteReader(context));
    return await (await reader)();
  };
  return { read, methods: methods.serve({ 'status.site': read }) };
}
