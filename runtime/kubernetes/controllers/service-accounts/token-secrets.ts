/**
 * Fills Secrets of the type service-account-token with a token, and deletes them with their account.
 * (pkg/controller/serviceaccount/tokens_controller.go)
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Secret } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { keyOf, refIn, resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';

export interface AccountTokens {
  /** Creates a token that is valid as long as both the account and the Secret exist. */
  readonly sign: (account: ApiObject, secretName: string) => string;
  /** Whether this cluster signed the token with a key that has since been removed. */
  readonly isOver: (token: string) => boolean;
}

export interface ObservedToken {
  /** null if it was deleted */
  readonly secret: ObjectLike<Secret> | null;
  /** The account as the server has it now. */
  readonly account: ApiObject | null;
  /** The cluster's CA certificate, in PEM. */
  readonly certificate: string;
  readonly tokens: AccountTokens;
}

const nameKey = 'kubernetes.io/service-account.name';
const uidKey = 'kubernetes.io/service-account.uid';
const type = 'kubernetes.io/service-account-token';

export function planTokenSecret({ secret, account, certificate, tokens }: ObservedToken): readonly Write[] {
  if (secret === null || secret.type !== type || isDeleted(secret)) return [];
  const wanted = secret.metadata.annotations?.[uidKey] ?? '';
  const isOwned = account !== null && (wanted === '' || wanted === account.metadata.uid);
  if (!isOwned) return [removalOf(resources.secrets, secret)];
  const { name = '', namespace = '' } = secret.metadata;
  const data = secret.data ?? {};
  const encode = (text: string): string => Buffer.from(text).toString('base64');
  const ca = encode(certificate);
  const token = Buffer.from(data.token ?? '', 'base64').toString();
  const missing = {
    ...(certificate !== '' && data['ca.crt'] !== ca ? { 'ca.crt': ca } : {}),
    ...(!data.namespace ? { namespace: encode(namespace) } : {}),
    ...(token === '' || tokens.isOver(token) ? { token: encode(tokens.sign(account, name)) } : {}),
  };
  const uid = account.metadata.uid as string;
  if (Object.keys(missing).length === 0 && wanted === uid) return [];
  const annotations = { ...secret.metadata.annotations, [uidKey]: uid };
  const object = { ...secret, metadata: { ...secret.metadata, annotations }, data: { ...data, ...missing } };
  return [{ kind: 'update', of: resources.secrets, object }];
}

/**
 * Check again at this interval, because the CA and the signing keys can be replaced while the cluster runs.
 */
const lookAgainMilliseconds = 30_000;

export function runTokenSecrets(
  context: ControllerContext,
  certificate: () => string,
  tokens: AccountTokens,
): void {
  const { manager, informers } = context;
  const secrets = informers.of(resources.secrets, { fieldSelector: `type=${type}` });
  const accounts = informers.of(resources.serviceAccounts);
  const accountOf = ({ metadata }: ApiObject): string => metadata.annotations?.[nameKey] ?? '';
  const secretsOf = ({ metadata }: ApiObject): readonly string[] =>
    secrets.lister
      .inNamespace(metadata.namespace ?? '')
      .filter((secret) => accountOf(secret) === metadata.name)
      .map(keyOf);
  runWriter(context, manager, {
    name: 'token secrets',
    sources: [secrets, { informer: accounts, keysOf: secretsOf }],
    observe: async (key): Promise<ObservedToken> => {
      const secret = secrets.lister.byKey(key);
      const { namespace = '' } = secret?.metadata ?? {};
      const ref = refIn(resources.serviceAccounts, {
        namespace,
        name: secret === null ? '' : accountOf(secret),
      });
      // Ask the server, not the informer: an outdated copy may miss a new account, and the account's Secret
      // would then be deleted by mistake.
      const account = secret === null || ref.name === '' ? null : await manager.find(ref);
      return { secret, account, certificate: certificate(), tokens };
    },
    plan: planTokenSecret,
    regularly: { keys: () => secrets.lister.all().map(keyOf), everyMilliseconds: lookAgainMilliseconds },
  });
}
