/** The credential of a Grafana outside of the cluster. It reaches only the Service, which only reads. */

import { AdminRefusal } from '../../admin/server.ts';
import { pause } from '../../base/clock.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { TokenReview } from '../../kubernetes/api/schemas/generated/types/api-authentication-v1.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { defineResource, refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { perform } from '../../kubernetes/client/writes.ts';
import type { ComponentContext } from '../component.ts';
import { metadataOf, ownName } from './names.ts';
import { accountWith, applying } from './objects/shared-objects.ts';

const name = 'trivet-grafana';
const metadata = { ...metadataOf(name), annotations: { 'kubernetes.io/service-account.name': name } };

export const grafanaObjects: readonly ApiObject[] = [
  // Grafana sends queries by POST, which is the verb `create`.
  ...accountWith(name, 'Role', [
    {
      apiGroups: [''],
      resources: ['services/proxy'],
      resourceNames: [`${ownName}:http`],
      verbs: ['get', 'create'],
    },
  ]),
  { apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/service-account-token', metadata },
];

/** Returns the same token until its Secret is deleted, which revokes it. */
export async function grantGrafana({ client, clock, signal }: ComponentContext) {
  const ref = refIn(resources.secrets, metadata);
  const earlier = (await client.find(ref))?.data?.token;
  // The removal of a node replaces the key that has signed the token.
  if (earlier && !(await isAccepted(client, atob(earlier)))) await perform(client, { kind: 'remove', ref });
  for (const object of grafanaObjects) await perform(client, applying(object));
  for (let tries = 0; tries < 40; tries += 1) {
    const { token, 'ca.crt': ca } = (await client.find(ref))?.data ?? {};
    if (token && ca) return { token: atob(token), ca: atob(ca) };
    await pause(clock, 200, signal);
  }
  throw new AdminRefusal('unavailable', 'The token for Grafana is not ready yet: try again.');
}

async function isAccepted(client: ApiClient, token: string): Promise<boolean> {
  const reviews = defineResource<TokenReview>('authentication.k8s.io', 'v1', 'tokenreviews');
  const { status } = await client.create(reviews, {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    metadata: {},
    spec: { token },
  });
  return status?.authenticated === true;
}
