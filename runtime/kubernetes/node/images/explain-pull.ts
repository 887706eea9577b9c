/** Adds the correction to containerd's message about a failed pull. Pure. */
const hints: readonly (readonly [RegExp, string])[] = [
  [
    /HTTP response to HTTPS client/,
    'if the registry has no TLS, give it "plainHttp: true" in the setting "registries"',
  ],
  [/signed by unknown authority/, 'give the host of this URL its "ca" in the setting "registries"'],
  [
    /no basic auth credentials|401 Unauthorized/,
    'check the imagePullSecrets of the pod, or the "login" in the setting "registries"',
  ],
  // containerd cancels a pull in this way after its `image_pull_progress_timeout`.
  [/context canceled/, 'the registry has stopped sending data'],
];

/** If a proxy refuses a request, containerd reports only the text of the HTTP status. */
const proxyRefusal =
  /proxyconnect|Forbidden|Proxy Authentication|Bad Gateway|Service Unavailable|Gateway Time/;
const proxyHint =
  'this machine has an HTTP proxy: if the registry is in the local network, add its name to proxy.no in machine.yaml';

export function explainPull(message: string, hasProxy: boolean): string {
  const text = message.replace(/^containerd, PullImage: /, '');
  const hint = hasProxy && proxyRefusal.test(text) ? proxyHint : hints.find(([sign]) => sign.test(text))?.[1];
  return hint === undefined ? text : `${text} (${hint})`;
}

/** Returns whether the registry was reached, and has denied the access or lacks the image. */
export function isRefusal(message: string): boolean {
  return /no basic auth credentials|401 Unauthorized|403 Forbidden|access denied|: not found/.test(message);
}

/**
 * The errors of Go's network library and of HTTP. CRI gives them no code, and a pod's status has no field.
 */
const unreachable =
  /dial (tcp|udp)|proxyconnect|i\/o timeout|handshake timeout|connection reset|deadline exceeded|context canceled|: (unexpected )?EOF|: (5\d\d|429) [A-Z]|Bad Gateway|Service Unavailable|Gateway Time/;

/** Whether a pull has failed on the way to the registry. Names in `trivet.local` have no registry. */
export function isRegistryUnreachable(image: string, message: string): boolean {
  return !image.startsWith('trivet.local/') && !isRefusal(message) && unreachable.test(message);
}
