/**
 * The error for a container that cannot be created until a user fixes an object, for example a missing
 * ConfigMap. The pod's status shows the message with the reason `CreateContainerConfigError`.
 */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}
