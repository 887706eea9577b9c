/** A site of one or two machines restarts only in a window. Without one, its update source has no effect. */
import { BuildError } from '../../base/build-error.ts';
import type { Recipe } from '../recipe/schema.ts';

/** @throws BuildError `recipe` */
export function requireWindow({ update, agent: { updates }, cluster }: Recipe): void {
  const isSmall = (cluster?.expect ?? 3) < 3;
  if (!isSmall || update.source === undefined || updates?.automatic === false || updates?.windows?.length)
    return;
  throw new BuildError(
    'recipe',
    'update.source: a restart interrupts a site of one or two machines, so it would never install an update. Say when it may restart, with agent: { updates: { windows: ["02:00-05:00"] } }. To start each update by hand, write automatic: false there.',
  );
}
