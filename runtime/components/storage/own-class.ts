/** The StorageClass that the addon creates. */
import { isLocalNode } from '../../base/local-node.ts';
import { localProvisioner } from '../../kubernetes/controllers/volumes/local-class.ts';
import {
  replicatedClass,
  replicatedProvisioner,
} from '../../kubernetes/controllers/volumes/replicated-class.ts';

/** On the nodes of `trivet up`, its volumes have one copy, so that a site's recipe runs there unchanged. */
export const ownClass = {
  ...replicatedClass,
  provisioner: isLocalNode ? localProvisioner : replicatedProvisioner,
};
