/** The requests between members. Those with the row of an administration method are sent to the leader. */
import * as z from 'zod';
import { MethodTable, typed } from '../../admin/methods.ts';
import type { ClusterStatus, OperatorCertificate } from '../../admin/protocol.ts';
import type { MachineOutcome } from '../../admin/site-shutdown.ts';
import { historyAnswer, operatorParams } from '../../cluster/certificates/operators.ts';
import { renewAnswer, renewParams } from '../../cluster/certificates/renewer.ts';
import { relaySchema } from '../../cluster/enrolment/enrolment.ts';
import { apiKeysSchema } from '../../cluster/keys/api-keys.ts';
import { sealingKeySchema } from '../../cluster/keys/sealing-key.ts';
import { reportAnswerSchema, reportSchema } from '../../cluster/members/reports.ts';
import type { RemovedMember } from '../../cluster/members/roster.ts';
import { clusterMethods } from '../../cluster/methods.ts';
import { recordAnswer, recordParams } from '../../cluster/team/protocol.ts';
import type { LogEnd } from '../administration/recovery-plan.ts';

const { rows } = clusterMethods;

export const memberMethods = new MethodTable({
  'cluster.enrolment': rows['nodes.enrolment'],
  'cluster.tokens': rows.token,
  'cluster.authority': rows.ca,
  'cluster.apiKeyRotation': rows['api-keys'],
  'cluster.certificate': rows.certificate,
  'cluster.vouchers': rows.vouchers,
  'cluster.settings': rows.settings,
  'cluster.team': rows.team,
  'cluster.retire': rows['node.retire'],
  'cluster.remove': { ...rows['node.remove'], result: typed<RemovedMember>() },
  'cluster.status': { result: typed<ClusterStatus>() },
  'cluster.logEnd': { result: typed<LogEnd>() },
  'cluster.shutDown': {
    params: () => z.object({ isMeant: z.boolean() }),
    result: typed<Pick<MachineOutcome, 'state'>>(),
  },
  'cluster.recordKubeconfig': { params: recordParams, result: recordAnswer },
  'cluster.report': { params: reportSchema, result: reportAnswerSchema },
  'cluster.sealingKey': { result: sealingKeySchema },
  'cluster.takeSealingKey': { params: sealingKeySchema },
  'cluster.apiKeys': { result: apiKeysSchema },
  'cluster.renew': { params: renewParams, result: renewAnswer },
  'cluster.operatorCertificate': { params: operatorParams, result: typed<OperatorCertificate>() },
  'cluster.authorityHistory': { result: historyAnswer },
  /** `admit` validates the fields that come from the new machine. */
  'cluster.enrol': { params: relaySchema, result: typed<unknown>() },
});
