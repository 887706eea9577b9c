/** Says why the next version cannot reach the running nodes without a restart (`next-version.ts`). */
import { manifestsFile } from '../../../runtime/components/manifests/read/manifest-list.ts';
import { differences } from '../../builder/application/differences.ts';
import { agentDirectory } from './cluster-plan.ts';
import { changedFiles, planLiveChange } from './live-change.ts';
import type { NextVersion } from './next-version.ts';

type Version = Pick<NextVersion, 'system' | 'settings'>;

/** Further reasons are left out. */
const maxReasons = 3;

/** Returns a clause, such as "the setting node.labels has changed". */
export function explainRestart(running: Version, next: Version): string {
  const reasons = new Set([
    ...differences(running.settings, next.settings).map(
      ({ path }) => `the setting ${path.slice(0, 3).join('.')} has changed`,
    ),
    ...changedFiles(running.system, next.system).map(explainFile),
  ]);
  if (reasons.size > 0) return [...reasons].slice(0, maxReasons).join(', and ');
  return planLiveChange(running.system, next.system) === null
    ? 'a pulled image has new content under its old tag'
    : 'a Job or a pod without a controller uses an image that has changed under its old tag';
}

function explainFile(file: string): string {
  if (file.endsWith('/os-release'))
    return 'the recipe’s "version" has changed (trivet up needs no higher one)';
  if (file.startsWith(agentDirectory)) return 'Trivet itself has changed';
  if (`/${file}` === manifestsFile) return 'the recipe has its first manifests, or none any more';
  return `the nodes’ file /${file.replace('usr/share/factory/', '')} has changed`;
}
