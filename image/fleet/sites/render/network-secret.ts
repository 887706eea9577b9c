/** Turns the files `network.yaml` of a site's folders into the Secret that its machines follow. */
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { readDocument } from '../../../../runtime/components/manifests/read/parse/read-document.ts';
import { networkSecret } from '../../../../runtime/components/network/declaration.ts';
import { readSiteNetwork } from '../../../../runtime/config/machine/site-network.ts';
import type { Fleet } from '../fleet-directory.ts';
import { type FleetFile, valuesIn } from './read-file.ts';
import { type Scope, substitute } from './substitute.ts';

/** A later file replaces whole fields. @throws BuildError, YamlFaultsError */
export function networkSecretOf(
  files: readonly FleetFile[],
  scope: Scope,
  fleet: Fleet,
): readonly ParsedManifest[] {
  const last = files.at(-1);
  if (last === undefined) return [];
  const layers = files.map((file) => {
    const placeOf = (field: readonly PropertyKey[]): string =>
      `${file.name}, line ${readDocument(file.documents[0]!, file).lineOf(field.map(String))}`;
    const fields = substitute(valuesIn(file), scope, placeOf);
    try {
      readSiteNetwork(JSON.stringify(fields), file.name);
    } catch (error) {
      // The line would be that of the JSON.
      if (error instanceof Error) error.message = error.message.replaceAll(`${file.name}, line 1`, file.name);
      throw error;
    }
    return fields;
  });
  // A site that has lost the bucket could never get a correction.
  const probes = [fleet.bucket, ...(fleet.nextBucket ? [fleet.nextBucket] : [])].map((bucket) => {
    const { hostname, port, protocol } = new URL(bucket.address.replace(/^s3:/, ''));
    return `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`;
  });
  const text = JSON.stringify(Object.assign({ probes }, ...layers));
  const object = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: 'kube-system', name: networkSecret.name },
    stringData: { [networkSecret.key]: text },
  };
  return [{ object, placeOf: () => last.name }];
}
