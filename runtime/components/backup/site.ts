/** Gives the code for backups the API, and the other nodes. */

import { askHelper } from '../../base/helper.ts';
import type { Input } from '../../base/repeat.ts';
import { clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import type { TrashContext } from '../../kubernetes/node/volumes/trash.ts';
import type { ComponentContext, Term } from '../component.ts';
import { backupCalls } from './calls.ts';
import { backupPaths } from './paths.ts';
import type { Machine } from './restic/session.ts';

export type BackupContext = ComponentContext & Pick<Machine, 'filesAt'>;

/** Its signal aborts when this node no longer leads. */
export type LeaderContext = BackupContext & Pick<Term, 'informers'>;

export const fieldManager = 'trivet-backup';

export function siteOf(context: ComponentContext): BackupContext {
  return {
    ...context,
    client: clientAs({ server: context.server, userAgent: `${fieldManager}/1` }, masterUser),
    filesAt: (node, root, signal) => (request) =>
      backupCalls.send(
        context,
        context.members.member(node)?.name ?? node,
        'backup.files',
        { root, request },
        signal,
      ),
  };
}

export function trashOf({ config, log }: BackupContext): TrashContext {
  return {
    podsDirectory: backupPaths(config()).pods,
    ask: (request) => askHelper(request, config().containers.helper),
    log,
  };
}

export function requireQuorum({ serving }: BackupContext): void {
  if (serving.obstacle !== null) throw new Error('This node reaches no quorum: see "trivet status".');
}

/** The options of a loop that rests until a claim changes. */
export function followingClaims(claims: Input) {
  return { watches: [claims], minPauseMilliseconds: 1_000, everyMilliseconds: 30_000 };
}
