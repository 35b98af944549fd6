/**
 * A model of how Kubernetes places and replaces the pods of a workload. Wherever Kubernetes has a choice, an operation returns
 * one history for each possibility. Kubernetes never moves a running pod to restore the spread.
 */
import type { IDeploymentSpec, IStatefulSetSpec } from "kubernetes-models/apps/v1"
import { budget } from "./manifests.ts"

export type Workload = IDeploymentSpec | IStatefulSetSpec

export interface Pod {
  /** Unique among all pods of a history. */
  readonly uid: number
  /** A StatefulSet gives a new pod the name of the pod that it replaces. */
  readonly name: string
  readonly version: number
  /** A pod without a machine is pending. */
  readonly machine?: string
}

export interface State {
  /** The machines without a taint. A cordoned or unreachable machine has one. */
  readonly machines: ReadonlyArray<string>
  readonly pods: ReadonlyArray<Pod>
  readonly version: number
  readonly createdCount: number
}

/** The states so far, of which the last is the current one. */
export type History = ReadonlyArray<State>
export type Operation = (history: History) => ReadonlyArray<History>

export const running = ({ pods }: State): ReadonlyArray<Pod> => pods.filter(({ machine }) => machine !== undefined)

export const inOrder = (...operations: ReadonlyArray<Operation>): Operation => (history) =>
  operations.reduce<ReadonlyArray<History>>((histories, next) => histories.flatMap(next), [history])

const change = (changesOf: (state: State) => Partial<State>): Operation => (history) => [
  [...history, { ...history.at(-1)!, ...changesOf(history.at(-1)!) }]
]

const depending = (operationsOf: (state: State) => ReadonlyArray<Operation>): Operation => (history) => {
  const choices = operationsOf(history.at(-1)!)
  return choices.length === 0 ? [history] : choices.flatMap((operation) => operation(history))
}

export const modelOf = (workload: Workload) => {
  const replicas = workload.replicas!
  const isStateful = "serviceName" in workload
  const { matchLabelKeys = [], maxSkew, minDomains = 1, nodeTaintsPolicy } = workload.template.spec!
    .topologySpreadConstraints![0]!
  if (nodeTaintsPolicy !== "Honor") throw new Error("The model counts only the machines without a taint")
  const isSpreadByVersion = matchLabelKeys.includes(isStateful ? "controller-revision-hash" : "pod-template-hash")

  const fittingMachines = ({ machines, pods }: State, { version }: Pod): ReadonlyArray<string> => {
    const countOn = (machine: string): number =>
      pods.filter((pod) => pod.machine === machine && (!isSpreadByVersion || pod.version === version)).length
    const minimum = machines.length < minDomains ? 0 : Math.min(...machines.map(countOn))
    return machines.filter((machine) => countOn(machine) + 1 - minimum <= maxSkew)
  }

  const schedule: Operation = depending((state) => {
    const pod = state.pods.find((pod) => pod.machine === undefined && fittingMachines(state, pod).length > 0)
    return pod === undefined
      ? []
      : fittingMachines(state, pod).map((machine) =>
        inOrder(change(({ pods }) => ({ pods: pods.map((one) => one === pod ? { ...pod, machine } : one) })), schedule)
      )
  })

  const create = (name?: string): Operation =>
    change(({ createdCount: uid, pods, version }) => ({
      pods: [...pods, { uid, name: isStateful && name !== undefined ? name : `counters-${uid}`, version }],
      createdCount: uid + 1
    }))
  const remove = (gone: Pod): Operation => change(({ pods }) => ({ pods: pods.filter(({ uid }) => uid !== gone.uid) }))
  const replace = (pod: Pod): Operation => inOrder(remove(pod), create(pod.name), schedule)

  /** A StatefulSet replaces its pods from the last to the first, each once all others run. */
  const updateStatefulSet: Operation = depending((state) => {
    const old = state.pods.filter(({ version }) => version < state.version)
    const last = old.toSorted((a, b) => a.name.localeCompare(b.name)).at(-1)
    return last === undefined || running(state).length < replicas ? [] : [inOrder(replace(last), updateStatefulSet)]
  })

  const updateDeployment: Operation = depending((state) => {
    const { maxSurge, maxUnavailable } = (workload as IDeploymentSpec).strategy!.rollingUpdate!
    const old = state.pods.filter(({ version }) => version < state.version)
    if (state.pods.length < replicas + Number(maxSurge) && state.pods.length - old.length < replicas) {
      return [inOrder(create(), schedule, updateDeployment)]
    }
    const mayRemove = running(state).length > replicas - Number(maxUnavailable)
    return mayRemove ? old.map((pod) => inOrder(remove(pod), schedule, updateDeployment)) : []
  })

  const evictFrom = (machine: string): Operation =>
    depending((state) => {
      const pod = state.pods.find((pod) => pod.machine === machine)
      const isAllowed = replicas - running(state).length < Number(budget.maxUnavailable)
      return pod === undefined || !isAllowed ? [] : [inOrder(replace(pod), evictFrom(machine))]
    })

  const taint = (machine: string): Operation =>
    change(({ machines }) => ({ machines: machines.filter((other) => other !== machine) }))

  return {
    /** Returns the histories of the first start. */
    deploy: (...machines: ReadonlyArray<string>): ReadonlyArray<History> =>
      inOrder(...Array.from({ length: replicas }, () => create()), schedule)([
        { machines, pods: [], version: 1, createdCount: 0 }
      ]),
    rollOut: inOrder(
      change(({ version }) => ({ version: version + 1 })),
      isStateful ? updateStatefulSet : updateDeployment
    ),
    drain: (machine: string): Operation => inOrder(taint(machine), evictFrom(machine)),
    /** A new machine joins, or a drained one is uncordoned. */
    open: (machine: string): Operation =>
      inOrder(change(({ machines }) => ({ machines: [...machines, machine] })), schedule),
    /** A machine is lost and deleted, and its pods with it. */
    lose: (machine: string): Operation =>
      inOrder(
        taint(machine),
        depending(({ pods }) => [inOrder(...pods.filter((pod) => pod.machine === machine).map(replace))])
      )
  }
}
