/** The call by which the shutdown of a site ends the pods of each machine first. */
import { CallTable, noParams, noResult } from '../runner/call-table.ts';

export const powerCalls = new CallTable({ 'power.stopPods': { params: noParams, result: noResult } });
