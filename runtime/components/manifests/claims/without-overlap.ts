/** Makes a Deployment end the only writer of a claim before its next pod starts. Pure. */
import { isSet } from '../../../kubernetes/api/objects/read-path.ts';
import { overlappingClaim } from '../../claim-use.ts';
import { withField } from '../edit-object.ts';

/** Charts often repeat the default type, so only a manifest with the field `rollingUpdate` keeps it. */
export function withoutOverlap<Value>(manifest: Value): Value {
  return overlappingClaim(manifest) === undefined || isSet(manifest, 'spec', 'strategy', 'rollingUpdate')
    ? manifest
    : withField(manifest, ['spec', 'strategy'], { type: 'Recreate' });
}
