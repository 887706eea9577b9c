/** Chooses among the Secrets that the addon `certificates` fills. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isProvable, publicSecretName } from '../../certificates/names.ts';
import { readSecret } from '../../certificates/tls-secret.ts';
import { unnamedHosts } from '../../certificates/wanted-secrets.ts';
import { findKeyPair, type Objects } from './objects.ts';
import { attempt, RouteError } from './values.ts';

/**
 * Returns the second certificate of an Ingress whose default Secret also has hosts that ACME cannot prove.
 */
export function findPublicPair(ingress: ApiObject, objects: Objects) {
  const key = `${ingress.metadata.namespace}/${publicSecretName(ingress.metadata.name ?? '')}`;
  // A Secret that is left over is not renewed.
  if (objects.secret(key) === null || unnamedHosts(ingress).every(isProvable)) return null;
  const pair = attempt(() => findKeyPair(objects, key));
  return pair instanceof RouteError ? null : pair;
}

/** Visitors then trust either certificate. */
export function haveSameIssuer(one: ApiObject, other: ApiObject): boolean {
  const { issuer } = readSecret(one);
  return issuer !== '' && issuer === readSecret(other).issuer;
}
