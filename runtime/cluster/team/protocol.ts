/** The answer to `team`, and the request by which a member has a kubeconfig recorded. */
import * as z from 'zod';
import type { ValidParams } from '../../admin/methods.ts';
import type { KubeconfigRow, OperatorRole, TeamRecord } from '../../config/team.ts';
import { kubeconfigLabel } from './kubeconfig-key.ts';

export type TeamChange = Exclude<ValidParams<'team'>, { action: 'list' }>;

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
