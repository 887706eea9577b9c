/** The call for the whole URL of a node’s update source, with its credentials. */
import * as z from 'zod';
import { CallTable } from '../runner/call-table.ts';

export const rolloutCalls = new CallTable({ 'updates.source': { result: z.string() } });
