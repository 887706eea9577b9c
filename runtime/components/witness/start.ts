/**
 * A witness runs no addon. This component serves the pages at which the addons of other nodes read a node's
 * status, so that alerts, dashboard and fleet reports show the witness's problems too.
 */
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { AddonRights, ComponentContext, RunningComponent } from '../component.ts';

/** It sends no requests to the API. */
export const rights = (): AddonRights => ({});

export function start({ status }: ComponentContext): RunningComponent {
  const page = async (name: string) => jsonAnswer(200, name === 'history' ? [] : await status());
  return { pages: { alerts: page, dashboard: page, fleet: page } };
}
