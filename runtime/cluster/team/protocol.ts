/** The administration method `team`, and the request by which a member has a kubeconfig recorded. */
import * as z from 'zod';
import { operatorSchema } from '../../config/operators-schema.ts';
import { type KubeconfigRow, type OperatorRole, operatorRoles, type TeamRecord } from '../../config/team.ts';
import { kubeconfigLabel } from './kubeconfig-key.ts';

declare module '../../admin/methods.ts' {
  interface AdminMethods {
    team: { params: TeamParams; result: TeamAnswer };
  }
}

const change = z.object({
  name: z.string().min(1).max(80),
  /** The key of the operator who asks. The agent sets it. */
  by: z.string().optional(),
});

export const teamParams = z.discriminatedUnion('action', [
  z.object({ action: z.literal('list') }),
  change.extend({
    action: z.literal('add'),
    ...operatorSchema.shape,
    role: z.enum(operatorRoles),
    /** `until` is from the workstation's clock, in milliseconds, because that of a site may be wrong. */
    lifetime: z.object({ seconds: z.int().min(1), until: z.int().min(0).max(8e15) }).optional(),
  }),
  change.extend({ action: z.literal('remove'), revokesIssued: z.boolean().optional() }),
  change.extend({
    action: z.literal('grant'),
    user: z.string().max(80),
    expiresAt: z.iso.datetime().max(30).optional(),
  }),
  // The name is that of a colleague, or the ID of an operator's kubeconfig.
  change.extend({ action: z.literal('revoke') }),
]);
export type TeamParams = z.infer<typeof teamParams>;
export type TeamChange = Exclude<TeamParams, { action: 'list' }>;

export interface IssuedCredential {
  readonly kind: 'operator' | 'user' | 'token';
  readonly name: string;
  readonly issuedBy: string | undefined;
}

export interface TeamAnswer {
  readonly operators: readonly {
    readonly name: string;
    readonly fingerprint: string;
    readonly role: OperatorRole;
    readonly expiresAt: string | null;
    readonly source: 'configuration' | 'command';
    readonly issuedBy?: string | undefined;
  }[];
  readonly former: readonly { readonly name: string; readonly fingerprint: string; readonly why: string }[];
  readonly colleagues: TeamRecord['colleagues'];
  readonly kubeconfigs: readonly (KubeconfigRow & { readonly operator: string })[];
  readonly revokedKubeconfigs: readonly string[];
  /**
   * After a removal: the credentials that go back to that operator, and whether they were revoked too. A
   * leader without it has revoked none.
   */
  readonly issued?: { readonly credentials: readonly IssuedCredential[]; readonly areRevoked: boolean };
  /** The members that do not have the present record yet, usually because they are off. */
  readonly waitingFor: readonly string[];
}

export const recordParams = z.object({
  row: z.object({
    id: z.hex().length(16),
    owner: z.hex().length(16),
    authority: z.hex().length(8),
    role: z.string().max(20),
    createdAt: z.string().max(30),
    label: kubeconfigLabel,
  }),
});
export type RecordParams = z.infer<typeof recordParams>;

/** `serial` is that of the record with the new row. */
export const recordAnswer = z.object({ serial: z.int(), displaced: z.array(z.string()).readonly() });
export type RecordAnswer = z.infer<typeof recordAnswer>;
