/** Finds misspelled annotations and labels of Trivet. The test keeps both lists complete. Pure. */
import { nearestWord } from '../../../../runtime/config/did-you-mean.ts';
import { objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { Application, Finding } from './application.ts';
import { itemsAt, partAt, rootOf } from './pod-templates.ts';

const wordsOf = (text: string): readonly string[] => text.trim().split(/\s+/);

/** The names after `trivet/` that users write. Only these are suggested. */
const ofUsers = wordsOf(`
  address addresses aliases all-ports assigned-hosts backup backup-after backup-before backup-container backup-mode
  backup-on-error backup-timeout client-address device external fast-failover generate grow ignore-protections internal-dns
  issuer keep monitoring-reader patch port-ranges prune release-rules
  renew replace-first restart-on-change run-each-version shared-address shared-with
  shares-claims snapshot source-ranges source-address start-without-quorum use-unready values
`);
/** Trivet writes these itself, so objects that were exported from a cluster have them. */
const ofTrivet = wordsOf(`
  acme-order addon at-upgrade certificate-digest checksum class-choice compose copies-claims cordoned-for-update
  docker dropped evacuating expires exposed-ca-key filled fixed-amounts freeze-overrun gateway generated grace-seconds
  handover held-by-restore hosts image ingress ingress-boot issued-by leaving leftover link load-balancer
  manifests manifests-source monitoring monitoring-port namespace-restore needed-bytes one-off only-at
  privileged-files rebound release released-objects replacement replaces replaces-volumes restart restore
  restore-awaits-nodes retained-by-restore retention revision root-image run served-before served-by-host shared short-runs
  snapshot-of-handover snapshot-owner snapshot-set snapshot-time spare-copy stalled-seconds stopped stopped-writers
  storage switched-off system system-copy trial v1 version wanted-image wireguard-key witness
`);
/** Users write these after `trivet.local/`. */
const withOldPrefix = ['enforce-size'];

export const knownNames: ReadonlySet<string> = new Set(
  [...ofUsers, ...ofTrivet].map((name) => `trivet/${name}`),
);

export function checkAnnotationNames({ manifests, pods }: Application): readonly Finding[] {
  const places = [
    ...manifests.flatMap((manifest) =>
      [rootOf(manifest), ...itemsAt(rootOf(manifest), 'spec', 'volumeClaimTemplates')].map((part) => ({
        manifest,
        metadata: partAt(part, 'metadata'),
      })),
    ),
    ...pods,
  ];
  return places.flatMap(({ manifest, metadata }) =>
    (['annotation', 'label'] as const).flatMap((type) =>
      Object.keys(objectAt(metadata.value, `${type}s`)).flatMap((key) => {
        const fault = explainName(type, key);
        return fault === null ? [] : { manifest, path: [...metadata.path, `${type}s`, key], ...fault };
      }),
    ),
  );
}

function explainName(type: string, key: string): Pick<Finding, 'message' | 'isCertain'> | null {
  const [, domain, name] = /^trivet(\.[a-z]+)?\/(.{1,63})$/i.exec(key) ?? [];
  // The pods of a Compose project have a label for each of their networks.
  if (name === undefined || knownNames.has(key) || key.startsWith('trivet/network-')) return null;
  // Trivet has other names below `trivet.local/`, and users may have such a domain.
  if (domain !== undefined && !ofUsers.includes(name)) return null;
  const meant = nearestWord(name, [...ofUsers, ...withOldPrefix]);
  const prefix = withOldPrefix.includes(meant ?? '') ? 'trivet.local' : 'trivet';
  const correction =
    meant === undefined ? 'correct its name, or take it out.' : `did you mean ${prefix}/${meant}?`;
  return {
    message: `Trivet has no ${type} ${key}: ${correction}`,
    isCertain: meant !== undefined && domain === undefined,
  };
}
