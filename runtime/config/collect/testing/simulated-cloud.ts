/** A simulated cloud: the firmware of its machines, and its metadata service as the cloud documents it. */
import type { IncomingMessage } from 'node:http';
import type { Dmi } from '../cloud.ts';

/** A machine as its owner ordered it. */
export interface Instance {
  /** The owner's user data; null for none. */
  readonly userData: Buffer | null;
  /** On GCE: the metadata attribute `trivet-config`, which only Trivet reads. */
  readonly trivetConfig?: string;
  /** The owner's tags. On EC2, setting this field also allows the instance to read its tags. */
  readonly tags?: Readonly<Record<string, string>>;
  /** The zone as the cloud's metadata gives it; null for none. Default: the zone of the simulated cloud. */
  readonly zone?: string | null;
}

export type Answer = readonly [status: number, body?: Buffer | string, headers?: Record<string, string>];
export type Serve = (request: IncomingMessage) => Answer;

export interface SimulatedCloud {
  /** The firmware data of the cloud's machines: one example for each generation of machines. */
  readonly firmware: readonly [Dmi, ...Dmi[]];
  readonly serve: (instance: Instance) => Serve;
  /** The names of the simulated instance, as messages show them. */
  readonly shownInstance: string;
  /** The zone that Trivet reads if `Instance.zone` is not set. */
  readonly zone: string;
  /** The owner's tags are hidden from the machine. */
  readonly hidesTags?: true;
  /** User data must be text, so owners encode compressed data in base64. */
  readonly takesOnlyText?: true;
  /** The metadata service gives user data only to root. */
  readonly needsRoot?: true;
}

/** Whether the request came through a proxy. Metadata services refuse such requests. */
export const isForwarded = ({ headers }: IncomingMessage): boolean =>
  headers['x-forwarded-for'] !== undefined;

/** Returns tags as single words, for clouds whose tags have no separate value. */
export const asWords = (tags: Readonly<Record<string, string>>, sign: '=' | ':'): string[] =>
  Object.entries(tags).map(([name, value]) => `${name}${sign}${value}`);
