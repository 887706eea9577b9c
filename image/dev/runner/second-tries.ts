/**
 * The test files that run again after a failure, each with the reason why a busy computer can fail it. A rare
 * failure in a test of consensus or of lost data is the very fault that it looks for, so never list one.
 */
export const secondTries: ReadonlyMap<string, string> = new Map([
  ['image/local/qemu/machine/machine.test.ts', 'QEMU must start within a limit, beside builds'],
  ['runtime/kubernetes/node/probes/ask-probe.test.ts', 'probes have short timeouts on the real clock'],
  ['runtime/tests/addons/certificates.test.ts', 'Pebble must start within a limit'],
]);
