/** The component that migrates objects of the API, after the cluster's own records. */
import { messageOf } from '../base/message-of.ts';
import { problemOf } from '../base/problems/problem.ts';
import { protocol } from '../base/protocol.ts';
import { retry } from '../base/repeat.ts';
import { objectProgress } from '../cluster/migration-records.ts';
import type { ComponentContext, RunningComponent } from '../components/component.ts';
import { componentClient } from '../components/runner/rights.ts';
import { readProgress, runMigrations } from './run-migrations.ts';

const everyMilliseconds = 5_000;

export function start({ store, status, clock, log }: ComponentContext): RunningComponent {
  let failure: string | null = null;
  return {
    lead: ({ signal }, server) => {
      const run = {
        store,
        record: objectProgress,
        load: async () => (await import('./list.ts')).objectMigrations,
        context: { client: componentClient(server, 'trivet-migrations'), log },
        log,
      };
      signal.addEventListener('abort', () => {
        failure = null;
      });
      void retry({ clock, log, signal, everyMilliseconds, failure: 'migrations wait' }, async () => {
        if ((await readProgress(run)).migrated >= protocol) return true;
        if (((await status()).protocol ?? 0) >= protocol)
          failure = await runMigrations(run).then(() => null, messageOf);
        return false;
      });
    },
    problems: () =>
      failure === null
        ? []
        : [problemOf('DutyFailing', 'Migrations', `Stored objects cannot be migrated yet: ${failure}`)],
  };
}
