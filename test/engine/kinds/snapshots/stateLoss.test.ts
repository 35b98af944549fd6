import { expect, it } from "@effect/vitest"
import { reportLoss } from "../../../../src/kinds/stateLoss.ts"
import type { Core } from "../../../../src/node/core.ts"
import type { LocalProcess } from "../../../../src/process/localProcess.ts"
import { FinalStates } from "../../../../src/replicas/finalStates.ts"
import { stub } from "../../../support/stubs.ts"

it.each(
  [
    ["complete", false, []],
    ["earlier", false, ["StateDropped"]],
    ["none", true, ["StateDropped"]],
    ["none", false, [
      "StateLost"
    ]]
  ] as const
)("a loss with the backup %s (deliberate: %s) emits %j", (backup, isDeliberate, tags) => {
  const events: Array<unknown> = []
  reportLoss(stub({ reports: { emit: (event: unknown) => events.push(event) } }), stub({ backup, isDeliberate }))
  const detail = expect.stringContaining(backup === "none" ? "args" : "last snapshot")
  expect(events).toEqual(tags.map((_tag) => ({ _tag, detail })))
})

it("a snapshot is a backup only if its holder survives", () => {
  const process = stub<LocalProcess>({
    epoch: 1,
    type: { hasState: true },
    lifecycle: { hasServed: true },
    image: {},
    snapshots: { packed: {} }
  })
  const survivors = (replica: string) => {
    const core = stub<Core>({
      parts: { requests: { answer: () => {} }, node: { section: "self" }, options: {} },
      hosts: { of: () => [{ section: replica }] },
      names: { extras: () => ({ replicas: { epoch: 1, nodes: [replica] } }) }
    })
    return (["process", "cluster", "store", "nothing"] as const).filter((survivor) =>
      new FinalStates(core, stub({}), stub({}), stub({})).backupOf(process, undefined, survivor) === "earlier"
    )
  }
  expect(survivors("other")).toEqual(["process", "cluster"])
  expect(survivors("self")).toEqual(["process"])
})
