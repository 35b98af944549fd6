// The manifests of examples/deploy place their pods as docs/deploy.md says, whichever choices Kubernetes makes.
import { describe, expect, it } from "vitest"
import { type History, inOrder, modelOf, running, type Workload } from "./kubernetesModel.ts"
import { deployment, gossipContainer, statefulSet } from "./manifests.ts"

/** Returns the different outcomes, each as the number of running pods on each machine. */
const layoutsOf = (histories: ReadonlyArray<History>): ReadonlyArray<string> => {
  const layoutOf = (history: History): string =>
    Array.from(Map.groupBy(running(history.at(-1)!), ({ machine }) => machine).values(), ({ length }) => length)
      .toSorted().join("+")
  return [...new Set(histories.map(layoutOf))]
}

const oldPodsOf = (histories: ReadonlyArray<History>) =>
  histories.flatMap((history) => history.at(-1)!.pods.filter(({ version }) => version === 1))

describe.each<[string, Workload]>([["Deployment", deployment], ["StatefulSet", statefulSet]])(
  "the %s",
  (_, workload) => {
    const { deploy, drain, lose, open, rollOut } = modelOf(workload)
    const onThree = deploy("m1", "m2", "m3")

    it("finishes a rollout on exactly three machines", () => {
      const histories = onThree.flatMap(rollOut)
      expect(layoutsOf(histories)).toEqual(["1+1+1"])
      expect(oldPodsOf(histories)).toEqual([])
    })

    it.each([["drained", drain], ["lost", lose]])(
      "lets the pod of a %s machine wait for a third machine",
      (_, remove) => {
        expect(layoutsOf(onThree.flatMap(remove("m3")))).toEqual(["1+1"])
        expect(layoutsOf(onThree.flatMap(inOrder(remove("m3"), open("m4"))))).toEqual(["1+1+1"])
      }
    )

    it("keeps two pods if a second machine is drained", () => {
      expect(layoutsOf(onThree.flatMap(inOrder(drain("m3"), drain("m2"))))).toEqual(["1+1"])
    })

    it("runs and finishes a rollout on fewer machines without minDomains", () => {
      const changed = structuredClone(workload)
      delete changed.template.spec!.topologySpreadConstraints![0]!.minDomains
      const model = modelOf(changed)
      for (const [machines, layout] of [[["m1"], "3"], [["m1", "m2"], "1+2"]] as const) {
        const histories = model.deploy(...machines).flatMap(model.rollOut)
        expect(layoutsOf(histories)).toEqual([layout])
        expect(oldPodsOf(histories)).toEqual([])
      }
    })
  }
)

describe("the StatefulSet", () => {
  it("never has two pods on one machine, even in a rollout with a spare machine", () => {
    const { deploy, rollOut } = modelOf(statefulSet)
    const states = deploy("m1", "m2", "m3", "m4").flatMap(rollOut).flat()
    expect(layoutsOf(states.map((state) => [state])).toSorted()).toEqual(["", "1", "1+1", "1+1+1"])
  })

  it("starts all pods together, since none is ready before it has its peers, and gives each its name as its id", () => {
    expect(statefulSet.podManagementPolicy).toBe("Parallel")
    const valueFrom = { fieldRef: { fieldPath: "metadata.name" } }
    expect(gossipContainer.env).toContainEqual({ name: "SWORM_ID", valueFrom })
  })
})
