/** The claims of pods and workloads. The controllers define them for the rule of one writer. */
export { replicasOf, usedClaims, writtenClaims } from '../kubernetes/controllers/writers/claim-use.ts';
