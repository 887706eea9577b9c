/**
 * Authentication and authorization for the Kubernetes API of this node. They use the cluster's certificates
 * and the access rules in its store.
 */

import type { X509Certificate } from 'node:crypto';
import { derived } from '../../base/derived.ts';
import { randomBytes } from '../../base/host/random.ts';
import { dateNow } from '../../base/host/time.ts';
import type { Log } from '../../base/logging/log.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { Config } from '../../config/schema.ts';
import type { Team } from '../../config/team.ts';
import type { Store } from '../../datastore/store.ts';
import { readBoundObjects } from '../../kubernetes/apiserver/access/bound-reads.ts';
import { refuseEscalation } from '../../kubernetes/apiserver/access/refuse-escalation.ts';
import { accessHandlers } from '../../kubernetes/apiserver/access/special-handlers.ts';
import { legacyClaims, legacyIssuer } from '../../kubernetes/apiserver/authentication/account-claims.ts';
import {
  type AuthenticationOptions,
  authenticate,
  authenticateToken,
  firstOf,
  type Identity,
} from '../../kubernetes/apiserver/authentication/authenticate.ts';
import { bootstrapTokens } from '../../kubernetes/apiserver/authentication/bootstrap-token.ts';
import {
  readProxyHeaders,
  usualProxyHeaders,
} from '../../kubernetes/apiserver/authentication/front-proxy.ts';
import { readHeaders } from '../../kubernetes/apiserver/authentication/headers.ts';
import { readToken, signToken } from '../../kubernetes/apiserver/authentication/jwt.ts';
import { serviceAccountTokens } from '../../kubernetes/apiserver/authentication/service-account-token.ts';
import { cachedTokens } from '../../kubernetes/apiserver/authentication/token-cache.ts';
import {
  type IssuerDocument,
  issuerDocuments,
  keysFor,
  readSigningKey,
  readVerificationKeys,
} from '../../kubernetes/apiserver/authentication/token-keys.ts';
import { type Authorizer, allowMasters, anyOf } from '../../kubernetes/apiserver/authorization/authorizer.ts';
import { nodeRole } from '../../kubernetes/apiserver/authorization/default-roles/component-roles.ts';
import { nodeAuthorizer } from '../../kubernetes/apiserver/authorization/node-authorizer.ts';
import { createNodeGraph } from '../../kubernetes/apiserver/authorization/node-graph.ts';
import { rbacAuthorizer } from '../../kubernetes/apiserver/authorization/rbac.ts';
import { createRbacIndex, type RbacKind } from '../../kubernetes/apiserver/authorization/rbac-index.ts';
import type { SpecialHandlers } from '../../kubernetes/apiserver/handlers/special.ts';
import type { Access } from '../../kubernetes/apiserver/http/api-server.ts';
import type { HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import { type MirrorHandlers, mirrorObjects } from '../../kubernetes/apiserver/storage/mirror.ts';
import type { AccountTokens } from '../../kubernetes/controllers/service-accounts/token-secrets.ts';
import type { Credentials } from '../../peers/trust.ts';
import type { ApiAdmissionOptions } from './admission.ts';
import { openApiAdmission } from './admission.ts';
import { clientTrust, nodeIdOfClient, nodeUser, withColleagueGroup } from './clients.ts';
import { logRefusedCredentials } from './credential-log.ts';
import { frontProxyOf, providersOf } from './providers.ts';
import { type Identify, rememberIdentities } from './remember-identities.ts';

export interface ApiAccessOptions
  extends Omit<ApiAdmissionOptions, 'authorizer' | 'rbac' | 'deniesExternalIPs' | 'podSecurity' | 'more'> {
  readonly log: Log;
  /** The credentials in force. */
  readonly credentials: () => Credentials;
  readonly keys: () => ApiKeys;
  readonly team: () => Team;
  /** Returns the name of a member; null if the node is not a member any more. */
  readonly nodeName: (id: string) => Promise<string | null>;

  readonly config: () => Config['api'];
  /** Milliseconds since 1970. */
  readonly nowMilliseconds: () => number;
}

export interface ApiAccess extends Access {
  /** The handlers for access reviews and for tokens of service accounts. */
  readonly special: SpecialHandlers;
  /** Signs the tokens that are stored in Secrets of service accounts. These tokens do not expire. */
  readonly accountTokens: AccountTokens;
  /** The IDs of the keys whose service account tokens the API accepts. */
  readonly tokenKeyIds: () => readonly string[];
  readonly issuerDocuments: () => readonly IssuerDocument[];
  readonly close: () => void;
}

/** The issuer of service account tokens, and the audience for which this server accepts them. */
const issuer = 'https://kubernetes.default.svc.cluster.local';
const ownAudiences = [issuer];

export function openApiAccess(options: ApiAccessOptions): ApiAccess {
  const { kinds, store, dependencies, nowMilliseconds } = options;
  const rules = followRules(store);
  const authorizer = (): Promise<Authorizer> => rules.authorizer;
  const objects = readBoundObjects(kinds);
  const signing = derived(
    () => [options.keys().serviceAccounts],
    (all) => ({ signing: readSigningKey(all[0] as string), verification: readVerificationKeys(all) }),
  );
  const providers = derived(
    () => [options.config().oidc],
    (oidc) => providersOf(oidc, ownAudiences),
  );
  // The cache starts again when a key or a provider changes, so that revoked tokens are refused at once.
  const tokens = derived(
    () => [signing(), providers()],
    ({ verification }, others) =>
      cachedTokens(
        firstOf([
          serviceAccountTokens({ issuers: [issuer], keys: () => verification, ownAudiences, objects }),
          bootstrapTokens({ secret: objects.secret, ownAudiences }),
          ...others,
        ]),
        randomBytes(32),
      ),
  );
  const trust = derived(() => [options.credentials(), options.team()], clientTrust);
  const frontProxy = frontProxyOf(options.config());
  const authentication = (): AuthenticationOptions => ({
    frontProxy,
    clientCertificates: trust(),
    tokens: tokens(),
    ownAudiences,
    allowAnonymous: true,
    nowMilliseconds,
  });
  const policies = openApiAdmission({
    ...options,
    authorizer,
    deniesExternalIPs: () => options.config().denyServiceExternalIPs,
    rbac: rules.reader,
    podSecurity: () => options.config().podSecurity,
    more: [
      { validate: (asked) => refuseEscalation({ authorizer, reader: rules.reader }, asked.user)(asked) },
    ],
  });
  return {
    authenticate: logRefusedCredentials(identifyQuickly(options, authentication), options.log),
    authorizer,
    admission: policies.admission,
    special: accessHandlers({
      authorizer,
      reader: rules.reader,
      tokens: {
        authenticate: (token, audiences) => authenticateToken(authentication(), token, audiences),
        ownAudiences,
      },
      issuer: {
        issuer,
        ownAudiences,
        objects,
        maxSeconds: null,
        key: () => signing().signing,
        nowMilliseconds,
        makeId: dependencies.makeUid,
      },
    }),
    accountTokens: {
      sign: (account, secretName) => {
        const { key, keyId } = signing().signing;
        return signToken(legacyClaims(account, secretName), key, keyId);
      },
      isOver: (text) => {
        const token = readToken(text);
        const isOurs = token?.claims.iss === legacyIssuer;
        return isOurs && keysFor(signing().verification, token.keyId).length === 0;
      },
    },
    tokenKeyIds: () => signing().verification.map(({ keyId }) => keyId),
    issuerDocuments: () => issuerDocuments(issuer, `${issuer}/openid/v1/jwks`, signing().verification),
    close: () => {
      policies.close();
      rules.close();
    },
  };
}

function identifyQuickly(options: ApiAccessOptions, authentication: () => AuthenticationOptions): Identify {
  const check: Identify = (request) => identify(options, authentication, request, request.certificates());
  // A front proxy sends requests of many users over one connection.
  if (options.config().frontProxy !== undefined) return check;
  return rememberIdentities(check, {
    authorities: () => authentication().clientCertificates,
    nowMilliseconds: dateNow,
  });
}

async function identify(
  { credentials, nodeName, team }: ApiAccessOptions,
  authentication: () => AuthenticationOptions,
  request: HttpRequest,
  certificates: readonly X509Certificate[],
): Promise<Identity> {
  const headers = readHeaders(request.rawHeaders);
  const nodeId = nodeIdOfClient(certificates[0], credentials());
  const node = nodeId === null ? null : await nodeName(nodeId);
  if (node !== null) {
    // If headers name a user, the calling member has authenticated that user and is forwarding the request
    // (forwarding.ts). Otherwise, the member itself is the user.
    const user = readProxyHeaders(headers, usualProxyHeaders) ?? nodeUser(node);
    return { kind: 'user', user, audiences: [] };
  }
  const identity = await authenticate(authentication(), { headers, certificates });
  return identity.kind === 'user'
    ? { ...identity, user: withColleagueGroup(team(), identity.user) }
    : identity;
}

function followRules(store: Store) {
  const index = createRbacIndex();
  const graph = createNodeGraph();
  const ofRules: MirrorHandlers = {
    onPut: index.put,
    onRemove: ({ kind, metadata: { namespace = '', name = '' } }) =>
      index.remove(kind as RbacKind, namespace, name),
  };
  const ofGraph: MirrorHandlers = {
    onPut: graph.put,
    onRemove: ({ kind, metadata: { namespace = '', name = '' } }) =>
      graph.remove(kind as 'Pod' | 'PersistentVolume' | 'VolumeAttachment', namespace, name),
  };
  const mirrors = [
    ...['roles', 'clusterroles', 'rolebindings', 'clusterrolebindings'].map((name) =>
      mirrorObjects(store, `/registry/${name}/`, ofRules),
    ),
    ...['pods', 'persistentvolumes', 'volumeattachments'].map((name) =>
      mirrorObjects(store, `/registry/${name}/`, ofGraph),
    ),
  ];
  const all = anyOf([allowMasters, nodeAuthorizer(graph.isRelated, nodeRole.rules), rbacAuthorizer(index)]);
  return {
    reader: index,
    authorizer: Promise.all(mirrors.map(({ ready }) => ready)).then(() => all),
    close: () => {
      for (const mirror of mirrors) mirror.close();
    },
  };
}
