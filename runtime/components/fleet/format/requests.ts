/** The actions of requests, their parameters, and their answers. Pure. */
import * as z from 'zod';
import { maxOpenMinutes } from '../../../admin/remote-access.ts';
import { secretKeyPattern } from '../../../config/secrets-schema.ts';
import type { Right } from './roles.ts';

/** These requests wait for a machine that is offline. */
export const waitingActions: readonly string[] = ['support-bundle', 'restart'];

const rights: Readonly<Record<string, Right>> = {
  'support-bundle': 'debug',
  logs: 'debug',
  get: 'debug',
  describe: 'debug',
  secret: 'publish',
  // The choice of a site's data is as powerful as publishing for it.
  restore: 'publish',
  'start-empty': 'publish',
};

/** Every action that is not known to only read counts as a change. */
export function rightFor(action: string): Right {
  return Object.hasOwn(rights, action) ? rights[action]! : 'operate';
}

export function isReading({ action }: { readonly action: string }): boolean {
  return action === 'secret' || !needsRecord({ action });
}

/** Whether the machine must record the request before it runs. Reading cannot push such records out. */
export function needsRecord({ action }: { readonly action: string }): boolean {
  return rightFor(action) !== 'debug';
}

/** A site polls quickly for at most this time after a request, whatever the request says. */
export const maxStayMinutes = 60;
/** A longer answer is cut. */
export const maxAnswerCharacters = 2 ** 20;
export const maxTailLines = 10_000;

/** It becomes one step of a path, so it cannot lead to a subresource such as `proxy` or `exec`. */
const step = z.string().regex(/^\w[\w.:@-]{0,252}$/, 'must be one name, without slashes, commas or spaces');
const tailRule = `must be a whole number from 1 to ${maxTailLines}`;

export const parametersSchema = z
  .object({
    kind: step,
    name: step,
    namespace: step,
    key: z.string().regex(secretKeyPattern, 'must be a key of the Secret, such as password'),
    allNamespaces: z.boolean(),
    selector: z.string().max(300, 'must have at most 300 characters'),
    output: z.enum(['wide', 'yaml', 'json'], 'must be wide, yaml or json'),
    container: step,
    previous: z.boolean(),
    timestamps: z.boolean(),
    tail: z.int(tailRule).min(1, tailRule).max(maxTailLines, tailRule),
    version: z.string().regex(/^[\w.+~^-]{1,64}$/, 'must be a version such as 1.4'),
    /** As in `trivet update rollback`. */
    list: step,
    backup: z.string().regex(/^[0-9a-f]{8}$/, 'must be the ID of a backup, such as 5e2c71a9'),
    minutes: z.int().min(1).max(maxOpenMinutes),
  })
  .partial();
export type Parameters = z.infer<typeof parametersSchema>;

/** Returns the parameters as an operator types them. */
export function formatParameters(parameters: Parameters = {}): string {
  const { kind, name, namespace, allNamespaces, selector, container, version, list, minutes } = parameters;
  const words = [
    name ? `${kind}/${name}` : kind,
    parameters.key,
    version,
    list,
    parameters.backup,
    minutes && `${minutes} min`,
    namespace && `-n ${namespace}`,
    allNamespaces && '-A',
    selector && `-l ${selector}`,
    container && `-c ${container}`,
  ];
  return words.filter(Boolean).join(' ');
}
