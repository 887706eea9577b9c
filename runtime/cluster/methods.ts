/** The administration methods about a node and its cluster. The core thread answers them. */
import * as z from 'zod';
import { MethodTable, readToList, typed } from '../admin/methods.ts';
import type {
  ApiKeysAnswer,
  AuthorityAnswer,
  ClusterStatus,
  EnrolmentAnswer,
  Formation,
  KeyEvent,
  KeyValue,
  NodeInfo,
  SettingsAnswer,
  TokensAnswer,
  VouchersAnswer,
} from '../admin/protocol.ts';
import type { MachineOutcome } from '../admin/site-shutdown.ts';
import { operatorSchema } from '../config/operators-schema.ts';
import { operatorRoles } from '../config/team.ts';
import { tokenIdPattern } from '../peers/token.ts';
import type { TeamAnswer } from './team/protocol.ts';
import { voucherIdPattern } from './vouchers/format/voucher-id.ts';

const yearSeconds = 365 * 86_400;

const action = <Name extends string>(name: Name) => z.object({ action: z.literal(name) });
const rotation = () => z.object({ action: z.enum(['status', 'rotate', 'retire']) });
const teamChange = <Name extends string>(name: Name) =>
  action(name).extend({ name: z.string().min(1).max(80), by: z.string().optional() });
/** A node's name or id, or the beginning of its id. */
const node = () => z.string().min(1).max(63);
const voucherId = () =>
  z.string().regex(voucherIdPattern, 'must be a voucher’s 12 digits, such as 1a2b-3c4d-5e6f');
const setting = () => z.string().min(1).max(100);
const json = (): z.ZodType<z.core.util.JSONType, unknown> => z.json();
/** Keys that begin with a control character belong to the cluster. */
const key = () =>
  z
    .string()
    .refine(
      (text) => [...text].every((character) => character >= ' ' && character !== '\x7f'),
      'must not contain control characters',
    );
const range = () =>
  z
    .object({ key: key(), prefix: z.boolean().default(false) })
    .refine(({ key, prefix }) => prefix || key !== '', { path: ['key'], error: 'must not be empty' });

export const clusterMethods = new MethodTable({
  ping: { role: 'read', isRepeated: true },
  /** Only full operators get the logs of containers. */
  status: {
    params: () => z.object({ withLogs: z.boolean().optional() }),
    result: typed<ClusterStatus>(),
    role: 'read',
  },
  'node.info': { result: typed<NodeInfo>(), role: 'read' },
  'node.formation': { result: typed<Formation>(), role: 'read' },
  'node.remove': {
    params: () => z.object({ node: node(), force: z.boolean().default(false) }),
    result: typed<{ id: string; name: string; done: boolean }>(),
    audited: ['node', 'force'],
  },
  'node.retire': { params: () => z.object({ id: z.string() }), audited: ['id'] },
  /** The part of `site.shutdown` that needs the peer port. Null asks all members, and changes nothing. */
  'members.shutdown': {
    params: () => z.object({ names: z.array(z.string()).readonly().nullable() }),
    result: typed<readonly MachineOutcome[]>(),
  },
  'nodes.enrolment': {
    params: () =>
      z.discriminatedUnion('action', [
        action('list'),
        action('approve').extend({ node: node() }),
        action('refuse').extend({ node: node() }),
        action('open'),
        action('close'),
      ]),
    result: typed<EnrolmentAnswer>(),
    role: readToList,
    audited: ['action', 'node'],
  },
  token: {
    params: () =>
      z.discriminatedUnion('action', [
        action('create').extend({
          ttlSeconds: z.int().min(1).max(yearSeconds).default(3600),
          role: z.enum(['voter', 'spare']).default('voter'),
          by: z.string().optional(),
        }),
        action('list'),
        action('revoke').extend({
          id: z.string().regex(tokenIdPattern, 'must be the 8 digits that trivet token list shows'),
        }),
      ]),
    result: typed<TokensAnswer>(),
    role: readToList,
    audited: ['action', 'id', 'role', 'ttlSeconds'],
    namesCaller: true,
  },
  vouchers: {
    params: () =>
      z.discriminatedUnion('action', [
        action('list'),
        action('refuse').extend({ id: voucherId() }),
        action('allow').extend({ id: voucherId() }),
        /** The text of the claim file. */
        action('claim').extend({ claim: z.string().max(7 * 1024 * 1024) }),
      ]),
    result: typed<VouchersAnswer>(),
    role: readToList,
    audited: ['action', 'id'],
  },
  settings: {
    params: () =>
      z.discriminatedUnion('action', [
        action('list'),
        action('set').extend({ key: setting(), value: json() }),
        action('merge').extend({ key: setting(), value: z.record(z.string(), json()) }),
        action('unset').extend({ key: setting() }),
      ]),
    result: typed<SettingsAnswer>(),
    role: readToList,
    isRedacted: true,
    audited: ['action', 'key'],
  },
  team: {
    params: () =>
      z.discriminatedUnion('action', [
        action('list'),
        teamChange('add').extend({
          ...operatorSchema.shape,
          role: z.enum(operatorRoles),
          /** `until` is in milliseconds of the workstation's clock, because a site's may be wrong. */
          lifetime: z.object({ seconds: z.int().min(1), until: z.int().min(0).max(8e15) }).optional(),
        }),
        teamChange('remove').extend({ revokesIssued: z.boolean().optional() }),
        teamChange('grant').extend({
          user: z.string().max(80),
          expiresAt: z.iso.datetime().max(30).optional(),
        }),
        // The name is that of a colleague, or the ID of an operator's kubeconfig.
        teamChange('revoke'),
      ]),
    result: typed<TeamAnswer>(),
    role: readToList,
    audited: ['action', 'key', 'name', 'role', 'user'],
    namesCaller: true,
  },
  ca: {
    params: () => rotation().extend({ overlapSeconds: z.int().min(0).max(yearSeconds).optional() }),
    result: typed<AuthorityAnswer>(),
    role: readToList,
    audited: ['action', 'overlapSeconds'],
  },
  'api-keys': { params: rotation, result: typed<ApiKeysAnswer>(), role: readToList, audited: ['action'] },
  certificate: {
    params: () =>
      z.object({
        /** PKCS#10 in PEM. */
        request: z.string().max(65_536),
        /** The names of the usages, as in a CertificateSigningRequest. */
        usages: z.array(z.string().max(64)).max(32).readonly(),
        validSeconds: z.int().min(600).max(yearSeconds),
      }),
    result: typed<{ certificate: string }>(),
  },
  'kv.get': {
    params: range,
    result: typed<{ revision: number; items: KeyValue[] }>(),
    audited: ['key', 'prefix'],
  },
  'kv.put': {
    params: () => z.object({ key: key().min(1, 'must not be empty'), value: z.string() }),
    result: typed<{ revision: number }>(),
    audited: ['key'],
  },
  'kv.del': {
    params: range,
    result: typed<{ revision: number; deleted: number }>(),
    audited: ['key', 'prefix'],
  },
  'kv.watch': {
    params: () => range().safeExtend({ revision: z.int().min(1).optional() }),
    event: typed<KeyEvent>(),
    audited: ['key', 'prefix'],
  },
});

declare module '../admin/methods.ts' {
  interface AdminMethods extends MethodsOf<typeof clusterMethods> {}
}
