/** Commands that create and change workloads. These nodes run no containers, so no workload becomes ready. */
import type { Transcript } from '../testing/transcript.ts';

const pod = `apiVersion: v1
kind: Pod
metadata: { name: p, namespace: "{ns}", labels: { app: p } }
spec: { containers: [ { name: c, image: nginx, ports: [ { containerPort: 80 } ] } ] }
`;

const prunable = (name: string): string => `apiVersion: v1
kind: ConfigMap
metadata: { name: ${name}, namespace: "{ns}", labels: { set: pruned } }
`;

export const workloads: Transcript = {
  name: 'workloads',
  lines: [
    { command: 'create namespace {ns}' },
    { command: 'create deployment web -n {ns} --image=nginx:1 --replicas=2' },
    {
      command:
        'get deployment web -n {ns} -o jsonpath={.spec.strategy.type}/{.spec.revisionHistoryLimit}/{.metadata.generation}',
      says: /^RollingUpdate\/10\/1$/,
    },
    { command: 'scale deployment web -n {ns} --replicas=3', says: /deployment.apps\/web scaled/ },
    {
      command: 'scale deployment web -n {ns} --replicas=4 --current-replicas=1',
      code: 1,
      says: /Expected replicas to be 1, was 3/,
    },
    {
      command: 'get deployment web -n {ns} -o jsonpath={.spec.replicas}/{.metadata.generation}',
      says: /^3\/2$/,
    },
    {
      command: 'get --raw /apis/apps/v1/namespaces/{ns}/deployments/web/scale',
      says: /"kind":"Scale".*"replicas":3/,
    },
    {
      command: 'autoscale deployment web -n {ns} --min=1 --max=5 --cpu-percent=50',
      says: /horizontalpodautoscaler.autoscaling\/web autoscaled/,
    },
    { command: 'get hpa web -n {ns} -o jsonpath={.spec.maxReplicas}', says: /^5$/ },
    {
      command: 'get --raw /apis/autoscaling/v1/namespaces/{ns}/horizontalpodautoscalers/web',
      says: /"targetCPUUtilizationPercentage":50/,
    },
    {
      command: 'get --raw /apis/autoscaling/v2/namespaces/{ns}/horizontalpodautoscalers/web',
      says: /"averageUtilization":50/,
    },
    { command: 'set image deployment/web -n {ns} nginx=nginx:2', says: /deployment.apps\/web image updated/ },
    { command: 'set env deployment/web -n {ns} A=b', says: /env updated/ },
    {
      command: 'set resources deployment/web -n {ns} --limits=cpu=200m,memory=64Mi',
      says: /resource requirements updated/,
    },
    { command: 'set serviceaccount deployment/web -n {ns} robot', says: /serviceaccount updated/ },
    {
      command: 'rollout history deployment/web -n {ns} --revision=70',
      code: 1,
      says: /unable to find the specified revision/,
    },
    { command: 'set env deployment/web -n {ns} --list', says: /# Deployment web, container nginx\nA=b/ },
    { command: 'set env deployment/web -n {ns} A-', says: /env updated/ },
    { command: 'set env deployment/web -n {ns} --list', omits: /A=b/ },
    { command: 'set selector service/none -n {ns} a=b', code: 1, says: /NotFound/ },
    {
      command:
        'get deployment web -n {ns} -o jsonpath={.spec.template.spec.containers[0].image}/{.spec.template.spec.containers[0].resources.limits.memory}',
      says: /^nginx:2\/64Mi$/,
    },
    { command: 'rollout pause deployment/web -n {ns}', says: /deployment.apps\/web paused/ },
    { command: 'rollout resume deployment/web -n {ns}', says: /deployment.apps\/web resumed/ },
    { command: 'rollout restart deployment/web -n {ns}', says: /deployment.apps\/web restarted/ },
    { command: 'rollout history deployment/web -n {ns}', says: /deployment.apps\/web/ },
    { command: 'rollout status deployment/web -n {ns} --watch=false', says: /Waiting for deployment/ },
    { command: 'expose deployment web -n {ns} --port=80', says: /service\/web exposed/ },
    { command: 'get service web -n {ns} -o jsonpath={.spec.selector.app}', says: /^web$/ },
    {
      command: 'expose service web -n {ns} --name=again --port=81 --target-port=8080 --type=NodePort',
      says: /service\/again exposed/,
    },
    { command: 'set selector service again -n {ns} tier=front', says: /service\/again selector updated/ },
    { command: 'get service again -n {ns} -o jsonpath={.spec.selector}', says: /^\{"tier":"front"\}$/ },
    {
      command:
        'patch deployment web -n {ns} -p \'{"spec":{"template":{"spec":{"containers":[{"name":"side","image":"busybox"}]}}}}\'',
      says: /patched/,
    },
    {
      command: 'get deployment web -n {ns} -o jsonpath={.spec.template.spec.containers[*].name}',
      says: /side nginx|nginx side/,
    },
    {
      command:
        'patch deployment web -n {ns} --type=merge -p \'{"spec":{"selector":{"matchLabels":{"app":"x"}}}}\'',
      code: 1,
      says: /field is immutable/,
    },
    {
      command: 'patch deployment web -n {ns} --type=merge -p \'{"spec":{"replicas":-1}}\'',
      code: 1,
      says: /spec\.replicas: Invalid value: -1: must be greater than or equal to 0/,
    },
    {
      command:
        'patch deployment web -n {ns} --subresource=status --type=merge -p \'{"status":{"replicas":3}}\'',
      says: /patched/,
    },
    { command: 'get deployment web -n {ns}', says: /^web\s+0\/3/m },
    {
      command: 'rollout status deployment/web -n {ns} --timeout=1s',
      code: 1,
      says: [/Waiting for deployment/, /timed out waiting for the condition/],
    },
    {
      command: 'autoscale deployment web -n {ns} --max=3',
      code: 1,
      says: /horizontalpodautoscalers.autoscaling "web" already exists/,
    },
    { command: 'describe deployment web -n {ns}', says: [/^Name:\s+web$/m, /StrategyType:\s+RollingUpdate/] },
    // Try again, because the controller that creates the pod's service account may just have moved to another
    // node.
    { command: 'apply -f -', input: pod, says: /pod\/p created/, soon: true },
    { command: 'get pod p -n {ns}', says: /^p\s+0\/1\s+Pending\s+0/m },
    { command: 'get pod p -n {ns} -o wide --show-labels', says: /app=p/ },
    { command: 'describe pod p -n {ns}', says: [/^Status:\s+Pending$/m, /QoS Class:\s+BestEffort/] },
    {
      command: 'patch pod p -n {ns} -p \'{"spec":{"restartPolicy":"Never"}}\'',
      code: 1,
      says: /pod updates may not change fields other than/,
    },
    { command: 'set image pod/p -n {ns} c=nginx:3', says: /image updated/ },
    { command: 'logs p -n {ns}', says: /^$/ },
    {
      command: 'exec p -n {ns} -- true',
      code: 1,
      says: /does not have a host assigned/,
    },
    {
      command: 'attach p -n {ns}',
      code: 1,
      says: /does not have a host assigned/,
    },
    {
      command: 'cp {ns}/p:/etc/hosts here -n {ns}',
      code: 1,
      says: /does not have a host assigned/,
    },
    {
      command: 'port-forward p -n {ns} :80',
      code: 1,
      says: /unable to forward port because pod is not running. Current status=Pending/,
    },
    { command: 'debug p -n {ns} --image=busybox --attach=false -c look', says: /^$/ },
    { command: 'get pod p -n {ns} -o jsonpath={.spec.ephemeralContainers[0].name}', says: /^look$/ },
    { command: 'top pod p -n {ns}', code: 1, says: /there are no metrics for "p"/ },
    {
      command: 'patch pod p -n {ns} --subresource=status -p \'{"status":{"phase":"Running"}}\'',
      says: /patched/,
    },
    {
      command: 'port-forward p -n {ns} :80',
      code: 1,
      says: /does not have a host assigned/,
    },
    {
      command: 'patch pod p -n {ns} --subresource=status -p \'{"status":{"phase":"Pending"}}\'',
      says: /patched/,
    },
    {
      command: 'wait pod/p -n {ns} --for=condition=Ready --timeout=1s',
      code: 1,
      says: /timed out waiting for the condition on pods\/p/,
    },
    {
      command: 'wait pod/p -n {ns} --for=jsonpath={.status.phase}=Pending --timeout=20s',
      says: /pod\/p condition met/,
    },
    { command: 'delete pod p -n {ns} --wait=true --timeout=30s', says: /pod "p" deleted/ },
    { command: 'create job j -n {ns} --image=busybox -- true' },
    {
      command:
        'get job j -n {ns} -o jsonpath={.spec.backoffLimit}/{.spec.completionMode}/{.spec.template.spec.restartPolicy}',
      says: /^6\/NonIndexed\/Never$/,
    },
    { command: "create cronjob c -n {ns} --image=busybox --schedule='0 0 * * *'" },
    { command: 'create job from -n {ns} --from=cronjob/c', says: /job.batch\/from created/ },
    {
      command: "create cronjob wrong -n {ns} --image=busybox --schedule='0 0 * *'",
      code: 1,
      says: /spec\.schedule: Invalid value/,
    },
    {
      command: 'apply -f - --prune -l set=pruned -n {ns}',
      input: `${prunable('one')}---\n${prunable('two')}`,
      says: /configmap\/two created/,
    },
    {
      command: 'apply -f - --prune -l set=pruned -n {ns}',
      input: prunable('two'),
      says: /configmap\/one pruned/,
    },
    { command: 'rollout undo deployment/web -n {ns}', says: /deployment.apps\/web rolled back/ },
    {
      command: 'delete deployment web -n {ns} --cascade=orphan',
      says: /deployment.apps "web" deleted/,
    },
    { command: 'delete jobs --all -n {ns} --cascade=background', says: /job.batch "j" deleted/ },
    { command: 'delete namespace {ns} --wait=false' },
  ],
};
