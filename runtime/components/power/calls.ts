/** The call by which the shutdown of a site ends the pods of each machine first. */
import { CallTable, noResult } from '../runner/call-table.ts';

export const powerCalls = new CallTable({ 'power.stopPods': { result: noResult } });
