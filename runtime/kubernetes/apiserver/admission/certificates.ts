/**
 * Checks who may approve and sign certificate requests for a signer, and which groups a request may name.
 * (plugin/pkg/admission/certificates)
 */

import { listAt, objectAt, stringAt } from '../../api/objects/read-path.ts';
import { isSameJson } from '../../api/schemas/protobuf/json-value.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import { readPem } from '../kinds/certificates/pem.ts';
import { organizationsOf } from './certificate-subject.ts';
import { type Asked, isOf, type Plugin, refuse } from './plugin.ts';

const requests = 'certificatesigningrequests.certificates.k8s.io';

/** @param authorizer resolves when this node has loaded the RBAC rules */
export function certificateApproval(authorizer: () => Promise<Authorizer>): Plugin {
  return {
    validate: async (asked) => {
      if (asked.operation !== 'UPDATE' || !isOf(asked, `${requests}/approval`)) return;
      const signer = stringAt(asked.old, 'spec', 'signerName');
      if (await isPermitted(authorizer, asked, 'approve', signer)) return;
      throw refuse(asked, `user not permitted to approve requests with signerName ${JSON.stringify(signer)}`);
    },
  };
}

export function certificateSigning(authorizer: () => Promise<Authorizer>): Plugin {
  return {
    validate: async (asked) => {
      if (asked.operation !== 'UPDATE' || !isOf(asked, `${requests}/status`)) return;
      const { object, old } = asked;
      const [next, last] = [objectAt(object, 'status'), objectAt(old, 'status')];
      const failures = (status: object) =>
        listAt(status, 'conditions').filter((one) => stringAt(one, 'type') === 'Failed');
      const isSame = next.certificate === last.certificate && isSameJson(failures(next), failures(last));
      const signer = stringAt(old, 'spec', 'signerName');
      if (isSame || (await isPermitted(authorizer, asked, 'sign', signer))) return;
      throw refuse(asked, `user not permitted to sign requests with signerName ${JSON.stringify(signer)}`);
    },
  };
}

const clientSigner = 'kubernetes.io/kube-apiserver-client';

/** Refuses client certificates for the group system:masters, because a certificate cannot be revoked. */
export const certificateSubjectRestriction: Plugin = {
  validate: async (asked) => {
    if (asked.operation !== 'CREATE' || !isOf(asked, requests)) return;
    if (stringAt(asked.object, 'spec', 'signerName') !== clientSigner) return;
    const [block] = readPem(stringAt(asked.object, 'spec', 'request'));
    const organizations = block === undefined ? null : organizationsOf(block.bytes);
    if (organizations === null) throw refuse(asked, 'failed to parse CSR: asn1: structure error');
    if (!organizations.includes('system:masters')) return;
    throw refuse(asked, `use of ${clientSigner} signer with system:masters group is not allowed`);
  },
};

/** Permission can be granted for one signer, or for all signers of a domain (`DOMAIN/*`). */
async function isPermitted(
  authorizer: () => Promise<Authorizer>,
  { user }: Asked,
  verb: string,
  signer: string,
): Promise<boolean> {
  const decide = await authorizer();
  const [domain] = signer.split('/');
  const signers = { group: 'certificates.k8s.io', version: '*', resource: 'signers', subresource: '' };
  return [signer, `${domain}/*`].some(
    (name) => decide({ kind: 'resource', user, verb, ...signers, namespace: '', name, fields: [] }).isAllowed,
  );
}
