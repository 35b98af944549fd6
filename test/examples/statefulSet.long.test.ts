// A cluster without a database keeps every count through the histories of the StatefulSet in examples/deploy/README.md.
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../engine/support.ts"
import { Counter, countersOf } from "../support/counters.ts"
import { type History, inOrder, modelOf, type Pod, running } from "./kubernetesModel.ts"
import { gossipContainer, statefulSet } from "./manifests.ts"

const { Counters, Live } = countersOf({ durable: false })
const NAMES = Array.from({ length: 12 }, (_, n) => `counter-${n}`)
const expected = Number(gossipContainer.env!.find(({ name }) => name === "SWORM_EXPECT")!.value)

/** A node's name is its address, which is new for each pod. */
const nodeOf = ({ uid }: Pod): string => `pod-${uid}`

/**
 * Runs the pods of a history, and increments all counters after each change from the first complete start on. The pod on the
 * machine `lost` is killed when that machine gets its taint.
 */
const replay = (history: History, lost?: string): Promise<void> =>
  TestCluster.run(Live, { nodes: [], database: false, settings: { expect: expected } }, function* (cluster) {
    const start = (pod: Pod) => cluster.add(nodeOf(pod), { id: pod.name })
    const states = history.slice(history.findIndex((state) => running(state).length >= expected))
    let [pods, count] = [running(states[0]!), 0]
    yield* Effect.forEach(pods, start, { concurrency: "unbounded" })
    for (const state of states) {
      const isKilled = ({ machine }: Pod): boolean => machine === lost && !state.machines.includes(lost!)
      const next = running(state).filter((pod) => !isKilled(pod))
      const [gone, added] = [pods.filter((pod) => !next.includes(pod)), next.filter((pod) => !pods.includes(pod))]
      if (count > 0 && gone.length + added.length === 0) continue
      for (const pod of gone) yield* isKilled(pod) ? cluster.kill(nodeOf(pod)) : cluster.stop(nodeOf(pod))
      for (const pod of added) yield* start(pod)
      if (count === 0 || added.length > 0) yield* cluster.advance(`${statefulSet.minReadySeconds!} seconds`)
      pods = next
      const counters = cluster.client(Counters, nodeOf(pods[0]!))
      const add = (name: string) => counters.ensure(Counter, name, {}, { timeout: "1 minute" }).Add()
      count++
      expect(yield* Effect.forEach(NAMES, add, { concurrency: "unbounded" })).toEqual(NAMES.map(() => count))
    }
  })

describe("the pods of the StatefulSet keep every count without an operator", { timeout: TIMEOUT_MS }, () => {
  it.each(["m1", "m2", "m3"])("on three machines, through a rollout, a drain, and then the loss of %s", (lost) => {
    const { deploy, drain, lose, open, rollOut } = modelOf(statefulSet)
    const drained = lost === "m3" ? "m1" : "m3"
    const operate = inOrder(rollOut, drain(drained), open(drained), lose(lost), open("m4"))
    return replay(operate(deploy("m1", "m2", "m3")[0]!)[0]!, lost)
  })

  it.each(["m1", "m2", "m3"])("on four machines, if %s is lost while a rollout has stopped another pod", (lost) => {
    const onFour = { ...structuredClone(statefulSet), replicas: 4 }
    onFour.template.spec!.topologySpreadConstraints![0]!.minDomains = 4
    const { deploy, lose, rollOut } = modelOf(onFour)
    const rollout = rollOut(deploy("m1", "m2", "m3", "m4")[0]!)[0]!
    const firstStop = rollout.findIndex((state) => state.version === 2 && state.pods.length === 3)
    return replay(lose(lost)(rollout.slice(0, firstStop + 1))[0]!, lost)
  })
})
