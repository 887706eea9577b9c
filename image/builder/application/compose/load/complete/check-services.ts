/** Checks the rules that concern several keys or several services, after all files are merged. Pure. */
import {
  entriesOf,
  itemsOf,
  type Node,
  nodeAt,
  refuse,
  shorten,
  showName,
  textAt,
  valueAt,
} from '../tree.ts';

type Services = ReadonlyMap<string, Node>;

/** The keys that have a second place below `deploy`. */
const synonyms = {
  scale: ['replicas'],
  cpus: ['resources', 'limits', 'cpus'],
  mem_limit: ['resources', 'limits', 'memory'],
  mem_reservation: ['resources', 'reservations', 'memory'],
};

/** @param all includes the services whose profiles are not active */
export function checkServices(active: Services, all: Services): void {
  const containerNames = new Map<string, string>();
  for (const [name, service] of active) {
    checkKeys(service);
    checkTargets(service);
    checkDependencies(service, active, all);
    const container = nodeAt(service, 'container_name');
    if (container === undefined || textAt(container) === '') continue;
    const other = containerNames.get(textAt(container)!);
    if (other !== undefined)
      throw refuse(
        container.origin,
        `the service "${shorten(other)}" has the same container name: change one`,
      );
    containerNames.set(textAt(container)!, name);
  }
  checkCycles(active);
}

function checkKeys(service: Node): void {
  const at = (...path: string[]) => nodeAt(service, ...path);
  if (!textAt(service, 'image') && (at('build') ?? at('provider')) === undefined)
    throw refuse((at('image') ?? service).origin, 'the service has no image: give it "image" or "build"');
  if (at('build', 'dockerfile') && at('build', 'dockerfile_inline'))
    throw refuse(at('build')!.origin, '"dockerfile" and "dockerfile_inline" exclude each other: keep one');
  if (textAt(service, 'network_mode') && at('networks'))
    throw refuse(at('network_mode')!.origin, '"network_mode" and "networks" exclude each other: keep one');
  for (const [key, path] of Object.entries(synonyms)) {
    const [own, deployed] = [at(key), at('deploy', ...path)];
    const isSet = own !== undefined && (key === 'scale' || valueAt(own) !== 0);
    if (isSet && deployed !== undefined && valueAt(own) !== valueAt(deployed))
      throw refuse(own.origin, `this differs from deploy.${path.join('.')}: keep one`);
  }
  const replicas = at('scale') ?? at('deploy', 'replicas');
  if (Number(valueAt(replicas)) > 1 && textAt(service, 'container_name'))
    throw refuse(replicas!.origin, 'several containers cannot have one name: remove "container_name"');
}

function checkTargets(service: Node): void {
  const targets = new Set<string | undefined>();
  for (const mount of [...itemsOf(nodeAt(service, 'volumes')), ...itemsOf(nodeAt(service, 'tmpfs'))]) {
    const target = textAt(mount, 'target') ?? textAt(mount)?.split(':', 1)[0];
    if (targets.has(target))
      throw refuse(mount.origin, 'the service already has a mount at this path: keep one');
    targets.add(target);
  }
}

function checkDependencies(service: Node, active: Services, all: Services): void {
  for (const [name, dependency] of entriesOf(nodeAt(service, 'depends_on'))) {
    if (active.has(name)) continue;
    const shown = showName(name, dependency.origin);
    if (!all.has(name)) throw refuse(dependency.origin, `there is no service ${shown}: correct the name`);
    if (valueAt(dependency, 'required') === false) continue;
    const profile = nodeAt(all.get(name), 'profiles', 0)!;
    throw refuse(
      dependency.origin,
      `the service ${shown} is not active: activate its profile ${showName(textAt(profile)!, profile.origin)}, or write "required: false" in depends_on`,
    );
  }
}

/** Searches depth first with its own stack, because a chain of dependencies may be long. */
function checkCycles(services: Services): void {
  const states = new Map<string, 'open' | 'done'>();
  const stack: { name: string; remaining: Iterator<[string, Node], undefined> }[] = [];
  const enter = (name: string): void => {
    states.set(name, 'open');
    stack.push({ name, remaining: entriesOf(nodeAt(services.get(name), 'depends_on')).entries() });
  };
  for (const start of services.keys()) {
    if (!states.has(start)) enter(start);
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      const [name, dependency] = top.remaining.next().value ?? [];
      if (name === undefined) states.set(stack.pop()!.name, 'done');
      else if (!states.has(name)) enter(name);
      else if (states.get(name) === 'open') {
        const names = stack.map((entry) => entry.name);
        const cycle = shorten([...names.slice(names.indexOf(name)), name].join(' → '));
        throw refuse(
          dependency!.origin,
          `the services depend on each other (${cycle}): remove one dependency`,
        );
      }
    }
  }
}
