/**
 * Chooses the start of a watch from `resourceVersion`, `resourceVersionMatch`, `sendInitialEvents` and
 * `allowWatchBookmarks`, and refuses contradictory values. (kubernetes.io, "Efficient detection of changes")
 * Pure.
 */
import { type FieldError, invalid } from '../../api/status.ts';
import { parseResourceVersion } from './list-plan.ts';

/** The parameters of the query; '' if missing. */
export interface WatchOptions {
  readonly resourceVersion: string;
  readonly resourceVersionMatch: string;
  readonly sendInitialEvents: '' | 'true' | 'false';
  readonly allowWatchBookmarks: boolean;
}

export type WatchPlan =
  /** First sends all existing objects as added, then new events. */
  | {
      readonly kind: 'fromState';
      /**
       * The minimum revision of the initial state. 0 accepts this node's local state; null asks for the
       * newest.
       */
      readonly least: number | null;
      /** Whether a bookmark marks the end of the initial events. */
      readonly marksEnd: boolean;
    }
  /** Sends the events after this revision; if it is null, all events from now on. */
  | { readonly kind: 'after'; readonly revision: number | null };

/** Throws `ApiError`. */
export function planWatch(options: WatchOptions): WatchPlan {
  check(options);
  const { resourceVersion, sendInitialEvents } = options;
  const revision = resourceVersion === '' ? null : parseResourceVersion(resourceVersion);
  if (sendInitialEvents === 'true') return { kind: 'fromState', least: revision, marksEnd: true };
  if (sendInitialEvents === 'false') return { kind: 'after', revision: revision === 0 ? null : revision };
  if (revision === null || revision === 0) return { kind: 'fromState', least: revision, marksEnd: false };
  return { kind: 'after', revision };
}

function check(options: WatchOptions): void {
  const errors: FieldError[] = [];
  const refuse = (field: string, why: string): void => {
    errors.push({ reason: 'FieldValueForbidden', field, message: `Forbidden: ${why}` });
  };
  const { resourceVersionMatch, sendInitialEvents } = options;
  if (sendInitialEvents === '') {
    if (resourceVersionMatch !== '') {
      refuse(
        'resourceVersionMatch',
        'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided',
      );
    }
  } else if (resourceVersionMatch !== 'NotOlderThan') {
    refuse('resourceVersionMatch', 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan');
  }
  if (sendInitialEvents === 'true' && !options.allowWatchBookmarks) {
    refuse('allowWatchBookmarks', 'sendInitialEvents needs bookmarks: set allowWatchBookmarks to true');
  }
  if (errors.length > 0) throw invalid({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', errors);
}
