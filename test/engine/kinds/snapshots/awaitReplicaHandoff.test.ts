import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { awaitReplicaHandoff } from "../../../../src/replicas/awaitReplicaHandoff.ts"
import type { Core } from "../../../../src/node/core.ts"
import { sectionId } from "../../../../src/protocol/rules/ids.ts"
import { stub } from "../../../support/stubs.ts"

it.effect("a leaving replica passes an orphaned snapshot to the first node that keeps it, hosts first", () =>
  Effect.gen(function* () {
    const asked: Array<string> = []
    const ask = (id: string) => {
      asked.push(id)
      return id === "silent" ? Effect.fail({}) : Effect.succeed({ outcome: id })
    }
    const active = ["self", "silent", "kept", "spare", "full"].map((id) => ({ id }))
    const core = stub<Core>({
      hosts: { of: () => [{ id: "self" }, { id: "full" }, { id: "promised" }] },
      parts: {
        nowMs: () => 0,
        node: { id: "self" },
        requests: { ask },
        members: { view: () => ({ active }) },
        directory: {
          whyNot: () => undefined,
          isGone: () => true,
          view: () => ({ claims: [{ section: sectionId("dead", 1) }] })
        }
      }
    })
    const snapshots = [1, 2].map((boot) => ({ holder: sectionId("dead", boot) }))
    yield* awaitReplicaHandoff(core, stub({ names: () => [["s", "p"]], of: () => snapshots, isSpare: () => false }))
    expect(asked).toEqual(["full", "promised", "silent", "kept", "full", "promised", "kept"])
  }))
