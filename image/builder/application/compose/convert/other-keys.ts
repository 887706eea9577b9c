/** Names each key that the conversion does not implement, with the way out. Pure. */
import type { ComposeService, KeyPath } from '../load/model.ts';
import type { Conversion } from './conversion.ts';

const words = (text: string): readonly string[] => text.split(/\s+/);

/**
 * `platform` is checked with the images. `develop` is for `trivet up --watch`. The loader has applied
 * `profiles` and the keys after it.
 */
const implemented =
  words(`image build platform command entrypoint environment labels annotations container_name
  hostname working_dir user group_add restart scale ports expose networks network_mode links extra_hosts dns
  dns_search dns_opt volumes volumes_from tmpfs secrets configs devices depends_on healthcheck deploy mem_limit
  mem_reservation cpus shm_size stop_grace_period stop_signal privileged read_only init tty stdin_open cap_add
  cap_drop security_opt sysctls ulimits domainname pid ipc post_start pre_stop develop
  gpus profiles env_file label_file extends`);

/** The service would not do its job without these keys. */
const refused: Readonly<Record<string, string>> = {
  runtime: 'Trivet has no other container runtimes. Remove it. For NVIDIA’s GPUs, write "gpus: all".',
  'use_api_socket provider models':
    'this needs Docker’s engine, which the machines do not have. Remove the service.',
  pre_start: 'write the step as a service of its own, and wait for it with "service_completed_successfully".',
  'credential_spec isolation': 'this is for Windows containers. Remove it.',
};

const withoutEffect: Readonly<Record<string, string>> = {
  logging: 'The machines rotate all logs, and can send them on (docs/monitoring.md).',
  'pull_policy pull_refresh_after': 'Images are part of the system image.',
  attach: 'It is for development with Docker.',
  mac_address: 'A pod is not on the machine’s network. Use "network_mode: host" for that.',
  external_links: 'Reach other workloads by the name of their Service.',
  cpuset:
    'For CPUs of its own, set kernel.reservedCpus, and give it equal limits and reservations under deploy.resources.',
  device_cgroup_rules: 'List each device under "devices".',
  [`blkio_config cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares
    mem_swappiness memswap_limit oom_kill_disable oom_score_adj pids_limit storage_opt`]:
    'Use "cpus", "mem_limit" and "mem_reservation".',
  'cgroup cgroup_parent userns_mode uts volume_driver': 'Remove it.',
};

const byKey = (table: Readonly<Record<string, string>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(table).flatMap(([keys, text]) => words(keys).map((key) => [key, text] as const)));
const [refusals, warnings] = [byKey(refused), byKey(withoutEffect)];

export function reportOtherKeys(conversion: Conversion): void {
  const { services, networks, volumes } = conversion.project;
  const top = 'name version services networks volumes secrets configs include';
  for (const key of otherKeys(conversion.project, words(top)))
    conversion.refuse([key], 'Trivet does not know this key. Correct it, or remove it.');
  for (const [name, service] of Object.entries(services)) reportService(conversion, name, service);
  for (const [name, network] of Object.entries(networks)) {
    const at = ['networks', name];
    if (![undefined, 'bridge', 'overlay'].includes(network.driver))
      conversion.refuse([...at, 'driver'], 'all pods are on one virtual network. Use "network_mode: host".');
    const known = 'name driver internal external attachable labels enable_ipv4 enable_ipv6';
    reportIgnored(conversion, at, network, known, 'Services reach each other by their names.');
  }
  for (const [name, volume] of Object.entries(volumes))
    reportIgnored(
      conversion,
      ['volumes', name],
      volume,
      'name external driver driver_opts labels',
      'Remove it.',
    );
}

function reportService(conversion: Conversion, name: string, service: ComposeService): void {
  const at = ['services', name];
  for (const key of otherKeys(service, implemented)) {
    const advice = warnings.get(key);
    if (advice !== undefined) conversion.warn([...at, key], `has no effect. ${advice}`);
    else
      conversion.refuse(
        [...at, key],
        refusals.get(key) ?? 'the Compose specification has no such key. Correct it, or remove it.',
      );
  }
  const { deploy, labels = {} } = service;
  const moveOn = 'For such rules, move this service to manifests.';
  reportIgnored(conversion, [...at, 'deploy'], deploy, 'mode replicas resources restart_policy', moveOn);
  const again = 'A service that fails is started again until it works.';
  reportIgnored(conversion, [...at, 'deploy', 'restart_policy'], deploy?.restart_policy, 'condition', again);
  for (const [kind, amounts] of Object.entries(deploy?.resources ?? {})) {
    const place = [...at, 'deploy', 'resources', kind];
    if (kind === 'limits' && amounts.devices !== undefined)
      conversion.refuse([...place, 'devices'], 'move it to "reservations".');
    reportIgnored(conversion, place, amounts, 'cpus memory devices', 'Remove it.');
  }
  for (const [network, use] of Object.entries(service.networks ?? {}))
    reportIgnored(conversion, [...at, 'networks', network], use, 'aliases', 'Reach the service by its name.');
  for (const label of Object.keys(labels).filter((key) => key.startsWith('io.balena.'))) {
    if (/\.features\.(supervisor-api|balena-socket|balena-api)$/.test(label))
      conversion.refuse(
        [...at, 'labels', label],
        'the machines have neither balena’s supervisor nor its engine. Remove the label, or the service.',
      );
    else conversion.warn([...at, 'labels', label], 'has no effect, because it is for balenaOS.');
  }
}

/** Warns about the keys of a map that are not among the `known` words. */
export function reportIgnored(
  conversion: Conversion,
  at: KeyPath,
  value: object | null | undefined,
  known: string,
  advice: string,
): void {
  for (const key of otherKeys(value ?? {}, words(known)))
    conversion.warn([...at, key], `has no effect. ${advice}`);
}

function otherKeys(value: object, known: readonly string[]): readonly string[] {
  const isEmpty = (one: unknown) => typeof one === 'object' && Object.keys(one ?? {}).length === 0;
  return Object.entries(value).flatMap(([key, inner]) =>
    known.includes(key) || key.startsWith('x-') || isEmpty(inner) ? [] : key,
  );
}
